package io.jumpmq.app;

import io.jumpmq.app.cluster.ClusterSettings;
import io.jumpmq.config.Settings;
import java.nio.file.Path;
import java.util.Map;

/** Starts routers in this process. */
final class EmbeddedRouter {
    private EmbeddedRouter() {}

    /** A router without HTTP servers, in the region {@code site}. */
    static JumpMq.Builder builder(String name, String contact, Path secret) {
        Settings settings = new Settings.Builder()
                .set("test", "cluster.port", "127.0.0.1:0")
                .set("test", "cluster.join", contact)
                .set("test", "cluster.secret_file", secret.toString())
                .build();
        return JumpMq.builder()
                .host("127.0.0.1")
                .port(0)
                .exactNodeName(name)
                .threads(1)
                .cluster(ClusterSettings.of(settings, Map.of(), null, name))
                .router("site");
    }
}
