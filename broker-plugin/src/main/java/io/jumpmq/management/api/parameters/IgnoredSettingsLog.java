package io.jumpmq.management.api.parameters;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.BrokerListener;
import io.jumpmq.broker.catalog.AtMostOnceWarning;
import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.IgnoredSetting;
import io.jumpmq.broker.catalog.IgnoredSettings;
import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.broker.catalog.PolicyConflict;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.value.FieldTable;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs a warning about each setting that has no effect: once per object for an argument, and once per policy for a
 * policy key. A policy that does not apply because another matching policy takes precedence is reported once per pair
 * of policies. Automatic acknowledgement on an elastic queue is reported too, because it breaks per-key ordering,
 * and so is each {@link AtMostOnceWarning}. Thread-safe.
 */
public final class IgnoredSettingsLog implements BrokerListener {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.server");
    private static final int MAX_REMEMBERED = 4_096;

    // The limits per minute: how many warnings are logged about one argument or policy key, and about how many
    // different ones. Each is counted separately, so that many warnings about one do not suppress those about another.
    private static final int MAX_LINES_PER_KEY = 10;
    private static final int MAX_KEYS = 100;

    private final Catalog catalog;
    private final Set<String> logged = new LinkedHashSet<>();
    private final Map<String, Integer> linesByKey = new HashMap<>();
    private long minuteEndNanos = System.nanoTime();

    private IgnoredSettingsLog(Catalog catalog) {
        this.catalog = catalog;
    }

    /** Checks a broker's existing policies, exchanges and queues, and listens for later changes. */
    public static void follow(Broker broker) {
        IgnoredSettingsLog log = new IgnoredSettingsLog(broker.catalog());
        broker.listen(log);
        broker.catalog().vhosts().forEach(log::check);
    }

    @Override
    public void queueDeclared(QueueRecord queue) {
        report(queue.vhost(), queue, IgnoredSettings.of(queue));
        reportConflicts(queue.vhost(), PolicyConflict.of(queue));
        AtMostOnceWarning.of(queue)
                .map(text -> "vhost '" + queue.vhost() + "': " + text)
                .ifPresent(line -> warn(line, "at-most-once", line));
    }

    @Override
    public void applied(Change change) {
        if (change instanceof Change.ExchangeDeclared declared) {
            check(vhost(declared.vhost()).requireExchange(declared.name()));
        } else if (change instanceof Change.ExchangeRedeclared again) {
            applied(again.declared());
        } else if (change instanceof Change.BindingAdded binding
                && !binding.arguments().isEmpty()) {
            String subject = "a binding of " + vhost(binding.vhost()).exchange(binding.source());
            report(binding.vhost(), subject, IgnoredSettings.ofBinding(catalog, binding));
        } else if (change instanceof Change.QueueChanged changed) {
            queueDeclared(vhost(changed.vhost()).requireQueue(changed.name()));
        } else if (change instanceof Change.PolicySet set) {
            check(vhost(set.vhost()));
        } else if (change instanceof Change.PolicyDeleted deleted) {
            check(vhost(deleted.vhost()));
        }
    }

    @Override
    public void consuming(QueueRecord queue, FieldTable arguments, boolean autoAck) {
        String subject = "a consumer of " + queue;
        report(queue.vhost(), subject, IgnoredSettings.ofConsumer(queue, arguments));
        if (autoAck && queue.isElastic()) {
            warn(
                    subject,
                    "no-ack",
                    subject + " uses automatic acknowledgement, so it can process the messages of one key out of order."
                            + " On an elastic queue, use manual acknowledgement (noAck = false),"
                            + " and acknowledge each message after processing it");
        }
    }

    private VirtualHost vhost(String name) {
        return Objects.requireNonNull(catalog.vhost(name));
    }

    private void check(VirtualHost vhost) {
        for (Policy policy : vhost.policies()) {
            report(vhost.name(), "vhost '" + vhost.name() + "'", IgnoredSettings.of(policy));
        }
        reportConflicts(vhost.name(), PolicyConflict.in(vhost));
        vhost.exchanges().forEach(this::check);
        vhost.ordinaryQueues().forEach(this::queueDeclared);
    }

    private void check(ExchangeRecord exchange) {
        report(exchange.vhost(), exchange, IgnoredSettings.of(exchange));
        reportConflicts(exchange.vhost(), PolicyConflict.of(exchange));
    }

    private void reportConflicts(String vhost, List<PolicyConflict> conflicts) {
        for (PolicyConflict conflict : conflicts) {
            String identity = vhost + ": " + conflict.applied() + " displaces " + conflict.displaced();
            warn(identity, "displaced policy", "vhost '" + vhost + "': " + conflict.message());
        }
    }

    private void report(String vhost, Object subject, List<IgnoredSetting> ignored) {
        for (IgnoredSetting setting : ignored) {
            if (!MissingReplicas.covers(setting)) {
                String line = subject + ": " + setting;
                warn(setting.policy() == null ? line : vhost + ": " + setting, setting.key(), line);
            }
        }
    }

    private synchronized void warn(String identity, String key, String line) {
        long now = System.nanoTime();
        if (now - minuteEndNanos >= 0) {
            minuteEndNanos = now + TimeUnit.MINUTES.toNanos(1);
            linesByKey.clear();
        }
        int lines = linesByKey.getOrDefault(key, 0) + 1;
        if (lines > MAX_LINES_PER_KEY || linesByKey.size() == MAX_KEYS || !logged.add(identity)) {
            return;
        }
        linesByKey.put(key, lines);
        if (logged.size() > MAX_REMEMBERED) {
            logged.remove(logged.iterator().next());
        }
        boolean isLast = lines == MAX_LINES_PER_KEY || linesByKey.size() == MAX_KEYS;
        LOG.warn("{}{}", line, isLast ? " (similar warnings are suppressed for up to a minute)" : "");
    }
}
