package io.jumpmq.management.definitions;

import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.http.Routes;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** {@code /definitions}: exports and imports everything except messages. */
public final class DefinitionResources {
    private final Definitions definitions;

    public DefinitionResources(Definitions definitions) {
        this.definitions = definitions;
    }

    public void addTo(Routes routes) {
        routes.get("/definitions", call -> {
                    call.requireAdministrator();
                    return attached(call, definitions.export());
                })
                .postLarge("/definitions", Call::requireAdministrator, call -> load(call, null))
                .get("/definitions/{vhost}", call -> {
                    call.requireAdministrator();
                    return attached(call, definitions.export(vhost(call)));
                })
                .postLarge(
                        "/definitions/{vhost}",
                        Call::requireAdministrator,
                        call -> load(call, call.visibleVhost().name()));
    }

    /**
     * As in RabbitMQ, 204 means that the whole file is in effect. Otherwise, or on request, the response is the
     * import's report.
     */
    private Answer load(Call call, @Nullable String into) {
        ImportReport report = definitions.load(call.body(), into, call.user().name(), call.asks("skip_if_unchanged"));
        boolean reports = report.hasRemarks() || call.asks("report");
        try {
            call.awaitAllIfAsked();
        } catch (HttpError late) {
            if (!reports) {
                throw late;
            }
            Map<String, Object> document = report.document();
            document.putAll(Map.of("error", late.error(), "reason", late.reason()));
            return new Answer(late.status(), document, Map.of());
        }
        return reports ? Answer.of(report.document()) : Answer.done();
    }

    /** The path's virtual host. As in RabbitMQ, a missing one gives 400 instead of 404. */
    private static VirtualHost vhost(Call call) {
        if (call.broker().catalog().vhost(call.at("vhost")) == null) {
            throw HttpError.badRequest("vhost_not_found");
        }
        return call.visibleVhost();
    }

    /**
     * Responds with the document. With the parameter {@code download}, a browser saves it as a file of that name. The
     * parameter is ignored unless it has 1 to 100 ASCII letters, digits, underscores, dots or hyphens.
     */
    private static Answer attached(Call call, Map<String, ?> document) {
        String name = call.query("download");
        boolean plain = name != null && name.matches("[\\w.-]{1,100}");
        return new Answer(
                200, document, plain ? Map.of("content-disposition", "attachment; filename=" + name) : Map.of());
    }
}
