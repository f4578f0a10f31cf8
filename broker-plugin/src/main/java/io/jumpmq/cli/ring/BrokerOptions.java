package io.jumpmq.cli.ring;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.cli.common.RefusedException;
import io.jumpmq.cli.common.UsageException;
import io.jumpmq.cli.http.Connect;
import io.jumpmq.cli.http.ManagementClient;
import io.jumpmq.cli.http.ManagementException;
import java.util.Map;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options that select a broker and one of its virtual hosts. */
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

    /** The ring as the cluster has it now, for a command that plans a change from what it reads. */
    LiveRing ringToChange(String exchange) {
        return new LiveRing(client().beforeChange(), vhost, exchange);
    }

    LiveElasticQueue elasticQueue(String name) {
        return new LiveElasticQueue(client(), vhost, name);
    }

    /** Sends a change of a queue's arguments, or a request for its preview. */
    JsonNode changeQueue(String name, Map<String, Object> body) {
        try {
            return client().post(ManagementClient.path("queues", vhost, name, "change"), body);
        } catch (ManagementException e) {
            throw e.isNotFound()
                    ? new RefusedException(
                            "there is no queue '" + name + "' in vhost '" + vhost + "', or the broker is not JumpMQ")
                    : e;
        }
    }

    /** A summary of each ring of the virtual host. */
    JsonNode rings() {
        ManagementClient client = client();
        try {
            return client.get(ManagementClient.path("rings", vhost));
        } catch (ManagementException e) {
            throw e.isNotFound()
                    ? new RefusedException("there is no virtual host '" + vhost + "' at " + client.base()
                            + ", or that broker is not JumpMQ")
                    : e;
        }
    }

    private ManagementClient client() {
        try {
            return connect.client();
        } catch (IllegalArgumentException e) {
            throw new UsageException(String.valueOf(e.getMessage()));
        }
    }
}
