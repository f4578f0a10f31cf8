package io.jumpmq.management.api.nodes;

import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.Fields;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.http.Routes;
import io.jumpmq.management.node.Control;
import io.jumpmq.management.node.Node;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Map;

/**
 * {@code /ctl}: the command line's operations on a whole node. All but {@code /ctl/state} are for administrators, and
 * some also work while the broker is stopped.
 */
public final class ControlResources {
    private final Control control;
    private final Node node;

    public ControlResources(Control control, Node node) {
        this.control = control;
        this.node = node;
    }

    /** Adds the routes of a running broker. */
    public void addTo(Routes routes) {
        routes.get("/ctl/environment", call -> {
                    call.requireAdministrator();
                    return Answer.of(control.settings());
                })
                .put("/ctl/environment/{key}", Call::requireAdministrator, call -> {
                    String value = call.json().requiredText("value");
                    return asked(() -> control.set(call.at("key"), value));
                })
                .post("/ctl/drain", Call::requireAdministrator, call -> asked(node.availability()::drain))
                .post("/ctl/revive", Call::requireAdministrator, call -> asked(node.availability()::revive))
                .post("/ctl/rotate_logs", Call::requireAdministrator, call -> asked(control::rotateLogs));
        addAlways(routes, true);
    }

    /** Adds the routes of a stopped broker. */
    public void addStoppedTo(Routes routes) {
        routes.get("/whoami", call -> OverviewResources.whoami(call, node));
        addAlways(routes, false);
    }

    private void addAlways(Routes routes, boolean running) {
        routes.get("/ctl/state", call -> Answer.of(Map.of("node", node.name(), "running", running)))
                .post("/ctl/stop_app", Call::requireAdministrator, call -> asked(control::stop))
                .post("/ctl/start_app", Call::requireAdministrator, call -> asked(() -> started(control::start)))
                .post("/cluster/join", Call::requireAdministrator, this::join);
    }

    private Answer join(Call call) {
        Fields fields = call.json();
        String contact = fields.requiredText("contact");
        boolean discard = fields.truth("discard", false);
        return asked(() -> started(() -> control.joinCluster(contact, discard)));
    }

    private interface Start {
        void run() throws IOException;
    }

    private static void started(Start start) {
        try {
            start.run();
        } catch (IOException | UncheckedIOException | IllegalArgumentException e) {
            throw new HttpError(503, "not_started", "the broker did not start: " + e.getMessage());
        }
    }

    private static Answer asked(Runnable action) {
        try {
            action.run();
        } catch (IllegalArgumentException e) {
            throw HttpError.badRequest(String.valueOf(e.getMessage()));
        }
        return Answer.done();
    }
}
