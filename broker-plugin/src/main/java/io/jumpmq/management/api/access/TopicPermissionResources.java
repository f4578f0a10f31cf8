package io.jumpmq.management.api.access;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.management.api.common.Listing;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.Fields;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.http.Routes;
import io.jumpmq.management.node.Node;
import io.jumpmq.security.TopicPermission;
import io.jumpmq.security.User;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.regex.PatternSyntaxException;
import org.jspecify.annotations.Nullable;

/** {@code /topic-permissions}: the routing keys that users may use on topic exchanges. */
public final class TopicPermissionResources {
    private final Node node;

    private record Permitted(String user, String vhost, String exchange, TopicPermission permission) {}

    public TopicPermissionResources(Node node) {
        this.node = node;
    }

    public void addTo(Routes routes) {
        String one = "/topic-permissions/{vhost}/{user}";
        routes.get("/topic-permissions", call -> list(call, permitted -> true))
                .get("/users/{user}/topic-permissions", call -> {
                    String user = user(call).name();
                    return list(call, permitted -> permitted.user.equals(user));
                })
                .get("/vhosts/{vhost}/topic-permissions", call -> {
                    String vhost = call.visibleVhost().name();
                    return list(call, permitted -> permitted.vhost.equals(vhost));
                })
                .get(one, call -> {
                    User user = user(call);
                    String vhost = call.visibleVhost().name();
                    if (!user.topicPermissions().containsKey(vhost)) {
                        throw HttpError.notFound();
                    }
                    return list(call, permitted -> permitted.user.equals(user.name()) && permitted.vhost.equals(vhost));
                })
                .put(one, Call::requireAdministrator, this::put)
                .delete(one, call -> delete(call, call.query("exchange")))
                .delete(one + "/{exchange}", call -> delete(call, call.at("exchange")));
    }

    private static User user(Call call) {
        call.requireAdministrator();
        return call.namedUser();
    }

    private Answer list(Call call, Predicate<Permitted> which) {
        call.requireAdministrator();
        return Listing.of(
                call,
                node.broker().catalog().users().stream()
                        .flatMap(user -> of(user).stream())
                        .filter(which)
                        .toList(),
                permitted -> permitted.user + '\0' + permitted.vhost + '\0' + permitted.exchange,
                this::withWarning);
    }

    /** The document of a permission, with a warning if it restricts nothing. */
    private Map<String, @Nullable Object> withWarning(Permitted permitted) {
        Map<String, @Nullable Object> map = document(permitted);
        VirtualHost vhost = node.broker().catalog().vhost(permitted.vhost);
        ExchangeRecord exchange = vhost == null ? null : vhost.exchange(permitted.exchange);
        if (exchange == null) {
            map.put(
                    "warning",
                    "this topic permission restricts nothing until a topic exchange '" + permitted.exchange
                            + "' is declared");
        } else if (!exchange.isTopic()) {
            map.put(
                    "warning",
                    "this topic permission restricts nothing, because '" + permitted.exchange
                            + "' is not a topic exchange");
        }
        return map;
    }

    private static List<Permitted> of(User user) {
        List<Permitted> all = new ArrayList<>();
        user.topicPermissions()
                .forEach((vhost, exchanges) -> exchanges.forEach(
                        (exchange, permission) -> all.add(new Permitted(user.name(), vhost, exchange, permission))));
        return all;
    }

    /** A user's topic permissions in the format of a definitions file. */
    public static List<Map<String, @Nullable Object>> documents(User user) {
        return of(user).stream().map(TopicPermissionResources::document).toList();
    }

    private static Map<String, @Nullable Object> document(Permitted permitted) {
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("user", permitted.user);
        map.put("vhost", permitted.vhost);
        map.put("exchange", permitted.exchange);
        map.put("write", permitted.permission.write());
        map.put("read", permitted.permission.read());
        return map;
    }

    private Answer put(Call call) {
        call.requireAdministrator();
        User user = node.broker().catalog().user(call.at("user"));
        if (user == null || node.broker().catalog().vhost(call.at("vhost")) == null) {
            throw HttpError.badRequest("vhost_or_user_not_found");
        }
        Fields fields = call.json();
        fields.require("exchange", "write", "read");
        Command.SetTopicPermission set = command(call.at("vhost"), user.name(), fields);
        boolean isNew = user.topicPermission(set.vhost(), set.exchange()) == null;
        call.carryOut(set);
        return Answer.put(isNew);
    }

    /**
     * The command that sets a topic permission from these fields.
     *
     * @throws HttpError if they are invalid
     */
    public static Command.SetTopicPermission command(String vhost, String user, Fields fields) {
        try {
            return new Command.SetTopicPermission(
                    vhost,
                    user,
                    fields.requiredText("exchange"),
                    TopicPermission.of(user, vhost, fields.requiredText("write"), fields.requiredText("read")));
        } catch (PatternSyntaxException e) {
            throw HttpError.badRequest(
                    "\"" + e.getPattern() + "\" is not a valid regular expression: " + e.getDescription());
        }
    }

    /** Deletes the permission for one exchange, or for all if it is null. */
    private Answer delete(Call call, @Nullable String exchange) {
        User user = user(call);
        if (!user.topicPermissions().containsKey(call.at("vhost"))) {
            throw HttpError.notFound();
        }
        call.carryOut(new Command.ClearTopicPermissions(call.at("vhost"), user.name(), exchange));
        return Answer.done();
    }
}
