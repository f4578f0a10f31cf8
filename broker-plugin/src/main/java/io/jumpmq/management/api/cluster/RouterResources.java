package io.jumpmq.management.api.cluster;

import io.jumpmq.broker.cluster.RouterState;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.Routes;
import io.jumpmq.management.node.Node;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;

/** {@code /routers}: lists the cluster's routers. */
public final class RouterResources {
    private final Node node;

    public RouterResources(Node node) {
        this.node = node;
    }

    public void addTo(Routes routes) {
        routes.get("/routers", call -> {
            call.requireMonitor();
            return Answer.of(Call.await(node.broker().routers().list()).stream()
                    .map(RouterResources::document)
                    .toList());
        });
    }

    private static Map<String, Object> document(RouterState router) {
        Map<String, Object> map = new LinkedHashMap<>();
        map.put("name", router.name());
        map.put("state", router.health().name().toLowerCase(Locale.ROOT));
        map.put("region", router.region());
        map.put("version", router.version());
        map.put("address", router.address());
        map.put("applied_index", router.appliedIndex());
        map.put("lag", router.lag());
        return map;
    }
}
