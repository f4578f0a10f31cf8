package io.jumpmq.management.api.rings;

import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.broker.catalog.QueueSetting;
import io.jumpmq.broker.catalog.RingSettings;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.management.api.common.Listing;
import io.jumpmq.management.api.common.NextCommand;
import io.jumpmq.management.api.parameters.ManagedVhosts;
import io.jumpmq.management.api.parameters.PolicyResources;
import io.jumpmq.management.api.rings.document.RingWorkers;
import io.jumpmq.management.api.rings.document.RingWorkers.Note;
import io.jumpmq.management.api.status.TenantDocuments;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.Json;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Advises to spread a ring's consumers, with a command that changes nothing else. Only one policy applies to an exchange. The command
 * therefore extends the ring's policy if no other object has that policy, and otherwise sets one that outranks it and repeats its keys.
 */
final class SpreadAdvice {
    private static final String KEY = RingSettings.SPREAD_CONSUMERS;
    private static final String NAME_PREFIX = "spread-";

    /** Keeps a new policy's name within 255 bytes. */
    private static final int MAX_NAMED_CHARACTERS = 60;

    private SpreadAdvice() {}

    /** Empty if the user has switched the spreading on or off. */
    static Optional<Note> of(Call call, ExchangeRecord ring, RingWorkers.Worker busiest, int queueCount) {
        if (RingSettings.read(KEY, ring.arguments()) != null
                || ring.policy().definition().containsKey(KEY)) {
            return Optional.empty();
        }
        String finding = String.format(
                Locale.ROOT,
                "The worker '%s' has %,d of the %,d queues, while others stand by. The policy key %s spreads the queues over the workers."
                        + " The workers must acknowledge each message after processing it.",
                busiest.name(),
                busiest.activeQueues().size(),
                queueCount,
                KEY);
        Note note = ManagedVhosts.include(call, ring.vhost())
                ? withCommand(finding, call.visibleVhost(), ring)
                : new Note(finding, null);
        return Optional.of(new Note(TenantDocuments.printable(note.message()), note.command()));
    }

    private static Note withCommand(String finding, VirtualHost vhost, ExchangeRecord ring) {
        Policy present = ring.policy().policy();
        if (present == null) {
            return new Note(finding, newPolicy(vhost, ring, 0, Map.of()));
        }
        Map<String, @Nullable Object> keys = new TreeMap<>(
                Listing.map(PolicyResources.document(vhost.name(), present).get("definition")));
        boolean isShared = isShared(present, vhost, ring);
        if (isShared && present.priority() < Integer.MAX_VALUE) {
            keys.keySet().removeIf(key -> QueueSetting.ofPolicyKey(key) != null);
            return new Note(
                    finding
                            + " Only one policy applies to a ring, so this command takes over the exchange's settings from the policy '"
                            + present.name() + "', which stays in effect for all other objects.",
                    newPolicy(vhost, ring, present.priority() + 1, keys));
        }
        return new Note(
                finding + " This command adds the key to the ring's policy '" + present.name()
                        + "', and keeps its other keys."
                        + (isShared ? " That policy also applies to other objects." : ""),
                command(vhost, present.name(), present.pattern().text(), present.target(), present.priority(), keys));
    }

    private static boolean isShared(Policy policy, VirtualHost vhost, ExchangeRecord ring) {
        return vhost.exchanges().stream()
                        .anyMatch(other ->
                                other != ring && policy.equals(other.policy().policy()))
                || vhost.queues().stream()
                        .anyMatch(queue -> policy.equals(queue.policy().policy()));
    }

    private static String newPolicy(
            VirtualHost vhost, ExchangeRecord ring, int priority, Map<String, @Nullable Object> keys) {
        String plain = ring.name().replaceAll("[^\\w.-]", "_");
        String wanted = NAME_PREFIX + plain.substring(0, Math.min(plain.length(), MAX_NAMED_CHARACTERS));
        String unused = Stream.iterate(1, number -> number + 1)
                .map(number -> number == 1 ? wanted : wanted + "-" + number)
                .filter(name -> vhost.policy(name, false) == null)
                .findFirst()
                .orElseThrow();
        String pattern = "^" + ring.name().replaceAll("[\\\\^$.|?*+()\\[\\]{}]", "\\\\$0") + "$";
        return command(vhost, unused, pattern, Policy.Target.EXCHANGES, priority, keys);
    }

    private static String command(
            VirtualHost vhost,
            String name,
            String pattern,
            Policy.Target target,
            int priority,
            Map<String, @Nullable Object> keys) {
        Map<String, @Nullable Object> definition = new TreeMap<>(keys);
        definition.put(KEY, true);
        NextCommand command = new NextCommand("ctl set_policy", vhost.name(), name, pattern, Json.text(definition))
                .with("--apply-to", target.text());
        return (priority == 0 ? command : command.with("--priority", Integer.toString(priority))).toString();
    }
}
