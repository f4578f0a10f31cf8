package io.jumpmq.cli.ring;

import io.jumpmq.cli.common.UsageException;
import io.jumpmq.cli.http.Connect;
import io.jumpmq.cli.http.ManagementClient;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Which broker, and which of its virtual hosts. */
final class BrokerOptions {
    @Mixin
    private final Connect connect = new Connect();

    @Option(
            names = {"-p", "--vhost"},
            paramLabel = "VHOST",
            description = "The virtual host. Default: /.")
    private String vhost = "/";

    LiveRing ring(String exchange) {
        return new LiveRing(client(), vhost, exchange);
    }

    LiveElasticQueue elasticQueue(String name) {
        return new LiveElasticQueue(client(), vhost, name);
    }

    private ManagementClient client() {
        try {
            return connect.client();
        } catch (IllegalArgumentException e) {
            throw new UsageException(String.valueOf(e.getMessage()));
        }
    }
}
