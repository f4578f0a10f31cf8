package io.jumpmq.cli.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.jumpmq.cli.http.ManagementClient;
import io.jumpmq.cli.http.ManagementException;
import java.util.Map;
import java.util.TreeMap;

/**
 * {@code jumpmq queues redrive}: has the broker move dead letters back, one batch after another, and adds up the
 * results.
 */
final class RedriveVerb {
    private final QueuesCommand command;
    private final Map<String, Long> returned = new TreeMap<>();
    private final Map<String, Long> left = new TreeMap<>();
    private long examined;

    RedriveVerb(QueuesCommand command) {
        this.command = command;
    }

    void run(String queue) {
        ObjectNode body = command.key == null ? JsonNodeFactory.instance.objectNode() : command.keyField(command.key);
        body.put("dry_run", command.dryRun);
        String path = ManagementClient.path("queues", command.vhost, queue);
        long total = command.client().get(path).path("messages").asLong();
        try {
            do {
                JsonNode batch = command.client().post(path + "/redrive", body);
                add(batch);
                body.set("cursor", batch.get("cursor"));
                command.console().showProgress(command.line("%,d of %,d messages examined", examined, total));
            } while (body.hasNonNull("cursor"));
        } catch (ManagementException e) {
            if (examined > 0) {
                report();
                command.console().complain("the redrive is incomplete; run it again to continue");
            }
            throw e;
        }
        report();
        if (!left.isEmpty()) {
            throw new CtlException(
                    CtlException.UNAVAILABLE, "Error:\nsome messages cannot be returned, and stay in the queue");
        }
    }

    private void add(JsonNode batch) {
        examined += batch.path("examined").asLong();
        batch.path("returned").forEachEntry((queue, count) -> returned.merge(queue, count.asLong(), Long::sum));
        batch.path("left").forEachEntry((reason, count) -> left.merge(reason, count.asLong(), Long::sum));
    }

    private void report() {
        command.console().showProgress("");
        ObjectNode document = JsonNodeFactory.instance
                .objectNode()
                .put("dry_run", command.dryRun)
                .put("examined", examined);
        returned.forEach(document.putObject("returned")::put);
        left.forEach(document.putObject("left")::put);
        StringBuilder text = new StringBuilder(command.line(
                "%s %,d of %,d messages.\n",
                command.dryRun ? "Would return" : "Returned",
                returned.values().stream().mapToLong(Long::longValue).sum(),
                examined));
        returned.forEach((queue, count) -> text.append(command.line("  %,d to %s\n", count, Rows.printable(queue))));
        left.forEach((reason, count) -> text.append(command.line("  %,d left: %s\n", count, Rows.printable(reason))));
        command.print(document, text.toString());
    }
}
