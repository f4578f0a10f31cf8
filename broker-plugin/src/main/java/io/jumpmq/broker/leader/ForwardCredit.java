package io.jumpmq.broker.leader;

import io.jumpmq.broker.flow.CreditAccount;
import io.jumpmq.broker.flow.CreditSource;
import io.jumpmq.broker.flow.Credits;
import io.jumpmq.broker.loop.Loop;
import java.util.HashMap;
import java.util.Map;

/**
 * The flow control of a {@link Forwarder}: one credit account for each target queue. It runs on the source queue's
 * loop.
 *
 * <p>When a target has no credit, the source queue waits, because messages cost the least memory while they stay in it.
 * A delayed exchange waits only briefly. Then the target counts as <i>stalled</i>, and messages for it go to a separate
 * backlog, so that other targets continue.
 */
final class ForwardCredit {
    /**
     * How many bytes may be sent to a target beyond its credit. During a resource alarm, a target grants credit only
     * when it is empty, so it then receives messages in batches of this size.
     */
    private static final long MAX_OVERDRAFT_BYTES = 512 << 10;

    private static final long STALL_MILLIS = 100;

    private final class Target {
        final CreditAccount account = new CreditAccount(credits, MAX_OVERDRAFT_BYTES, this::unblock);
        boolean isBlocked;
        boolean isStalled;
        long blockedMillis;

        void block() {
            isBlocked = true;
            blockedMillis = loop.nowMillis();
            if (!isStalled) {
                awaited++;
                if (bypassesStalled) {
                    long since = blockedMillis;
                    loop.schedule(() -> stallIfBlockedSince(since), STALL_MILLIS);
                }
            }
        }

        void stallIfBlockedSince(long since) {
            if (isBlocked && !isStalled && blockedMillis == since) {
                isStalled = true;
                awaited--;
                onCredit.run();
            }
        }

        void unblock() {
            awaited -= isStalled ? 0 : 1;
            isBlocked = false;
            // The target stays stalled until it grants credit promptly again.
            isStalled &= loop.nowMillis() - blockedMillis >= STALL_MILLIS;
            onCredit.run();
        }
    }

    private final Credits credits;
    private final Loop loop;
    private final boolean bypassesStalled;
    private final Runnable onCredit;
    private final Map<CreditSource, Target> targets = new HashMap<>(0);

    /** How many targets the source queue waits for: those that have no credit and do not count as stalled yet. */
    private int awaited;

    /**
     * When the number of targets reaches this, the accounts of those that have not exceeded their credit are dropped.
     */
    private int pruneAt;

    ForwardCredit(Credits credits, Loop loop, boolean bypassesStalled, Runnable onCredit) {
        this.credits = credits;
        this.loop = loop;
        this.bypassesStalled = bypassesStalled;
        this.onCredit = onCredit;
    }

    void spend(CreditSource queue, int bytes) {
        Target target = targets.get(queue);
        if (target == null) {
            if (targets.size() >= pruneAt) {
                targets.values().removeIf(other -> !other.account.isOverdrawn());
                pruneAt = 2 * targets.size() + 64;
            }
            target = new Target();
            targets.put(queue, target);
        }
        target.account.spend(queue, bytes);
        if (!target.isBlocked && target.account.isBlocked()) {
            target.block();
        }
    }

    /** Whether the source queue must wait. If so, a call of {@code onCredit} follows. */
    boolean isBlocked() {
        return awaited > 0;
    }

    /** Whether messages for a target must wait in its backlog. If so, a call of {@code onCredit} follows. */
    boolean isStalled(CreditSource queue) {
        Target target = targets.get(queue);
        return target != null && target.isBlocked && target.isStalled;
    }
}
