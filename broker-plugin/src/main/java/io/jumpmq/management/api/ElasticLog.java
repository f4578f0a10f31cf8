package io.jumpmq.management.api;

import io.jumpmq.broker.elastic.ElasticEvent;
import io.jumpmq.ring.Assignment;
import io.jumpmq.ring.Assignment.Member;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs what elastic queues report: one line for each reassignment, and a warning if nearly all messages fall into one bucket. */
public final class ElasticLog {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.elastic");
    private static final int MAX_CAUSES = 5;

    private ElasticLog() {}

    /** Logs an event. The queue's {@code toString} names it. */
    public static void log(Object queue, ElasticEvent event) {
        if (event instanceof ElasticEvent.Reassigned change) {
            LOG.info("{}: {}", queue, describe(change.before(), change.after()));
        } else if (event instanceof ElasticEvent.Crowded crowded) {
            LOG.warn(
                    "{}: nearly all messages fall into bucket {}, so one consumer gets them all: they have {} {}."
                            + " Give the messages different keys, or declare the queue with another x-hash-header or x-hash-property",
                    queue,
                    crowded.bucket(),
                    crowded.lacksKeys() ? "no" : "the same",
                    crowded.source());
        }
    }

    static String describe(Assignment before, Assignment after) {
        List<String> causes = new ArrayList<>();
        for (Member member : before.members()) {
            if (after.member(member.id()) == null) {
                causes.add("member '" + member.id() + "' " + (member.present() ? "left" : "was forgotten"));
            }
        }
        for (Member member : after.members()) {
            Member old = before.member(member.id());
            if (!member.equals(old)) {
                causes.add("member '" + member.id() + "' " + change(old, member));
            }
        }
        int moved = after.forEachMove(before, (bucket, from, to) -> {});
        return String.format(
                Locale.ROOT,
                "%s%s; %.1f %% of keys moved (%d of %d buckets); members now: %d",
                String.join(", ", causes.subList(0, Math.min(MAX_CAUSES, causes.size()))),
                causes.size() > MAX_CAUSES ? " and " + (causes.size() - MAX_CAUSES) + " more changes" : "",
                100.0 * moved / after.bucketCount(),
                moved,
                after.bucketCount(),
                after.members().stream().filter(Member::present).count());
    }

    private static String change(@Nullable Member old, Member now) {
        if (!now.present()) {
            return "left";
        } else if (old == null || !old.present()) {
            return (old == null ? "joined" : "returned") + " with weight " + now.weight();
        }
        return "changed weight from " + old.weight() + " to " + now.weight();
    }
}
