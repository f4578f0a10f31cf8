package io.jumpmq.management.api.access;

import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.Routes;
import io.jumpmq.security.Permission.Operation;
import io.jumpmq.security.Principal;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.TreeSet;

/** {@code /whoami/permissions}: what the caller may do, so that the web UI offers nothing that would be refused. */
public final class OwnPermissionResources {
    public void addTo(Routes routes) {
        routes.get("/whoami/permissions", OwnPermissionResources::permissions);
    }

    private static Answer permissions(Call call) {
        return Answer.of(Map.of(
                "tags",
                new TreeSet<>(call.user().tags()),
                "vhosts",
                call.visibleVhosts().stream()
                        .map(vhost -> inVhost(call.user(), vhost.name()))
                        .toList()));
    }

    private static Map<String, Object> inVhost(Principal user, String vhost) {
        Map<String, Object> document = new LinkedHashMap<>();
        document.put("name", vhost);
        if (user.mayEnter(vhost)) {
            for (Operation operation : Operation.values()) {
                document.put(operation.name().toLowerCase(Locale.ROOT), user.pattern(vhost, operation));
            }
        }
        return document;
    }
}
