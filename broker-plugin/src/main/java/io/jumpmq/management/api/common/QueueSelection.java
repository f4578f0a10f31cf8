package io.jumpmq.management.api.common;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.node.ReplicaHealth;
import io.jumpmq.security.NamePattern;
import io.jumpmq.security.NameSearch;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.PatternSyntaxException;

/** Finds the queues that a request names. */
public final class QueueSelection {
    private QueueSelection() {}

    /** The queue named in the path. */
    public static QueueRecord named(Call call) {
        QueueRecord queue = call.visibleVhost().queue(call.at("name"));
        if (queue == null) {
            throw new HttpError(
                    404, "not_found", "no queue '" + call.at("name") + "' in vhost '" + call.at("vhost") + "'");
        }
        return queue;
    }

    /** Refuses a user who may not consume from the queue named in the path. */
    public static void requireReadable(Call call) {
        Needs.READ_QUEUE.requireOnQueue(call, call.at("name"));
        named(call).requireAccess(call.operator());
    }

    /** Refuses a user who may not both publish to and consume from the queue named in the path. */
    public static void requireChangeable(Call call) {
        Needs.CHANGE_QUEUE.requireOnQueue(call, call.at("name"));
        named(call).requireAccess(call.operator());
    }

    /** The quorum queues that pass a test, sorted by virtual host and name. */
    public static List<QueueRecord> quorumQueues(Collection<VirtualHost> vhosts, Predicate<QueueRecord> test) {
        return ReplicaHealth.quorumQueues(vhosts)
                .filter(test)
                .sorted(Comparator.comparing(QueueRecord::vhost).thenComparing(QueueRecord::name))
                .toList();
    }

    /** Tests whether a user's regular expression matches part of a name. */
    public static Predicate<String> matcher(String expression) {
        NameSearch search;
        try {
            search = new NameSearch(NamePattern.of(expression));
        } catch (PatternSyntaxException e) {
            throw invalidPattern("\"" + expression + "\" is not a valid regular expression: " + e.getDescription());
        }
        return name -> {
            try {
                return search.matches(name);
            } catch (NamePattern.TooCostlyException e) {
                throw invalidPattern(
                        "the regular expression \"" + expression + "\" takes too long to match: simplify it");
            }
        };
    }

    private static HttpError invalidPattern(String reason) {
        return new HttpError(400, "invalid_pattern", reason);
    }
}
