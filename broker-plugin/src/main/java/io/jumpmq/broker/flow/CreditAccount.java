package io.jumpmq.broker.flow;

import io.jumpmq.broker.flow.Credits.Credit;
import io.jumpmq.broker.flow.Credits.Overdraft;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Predicate;

/**
 * One publisher's use of its loop's {@link Credits}. What it sends beyond a queue's credit is its <i>overdraft</i>, and
 * it must stop while that exceeds a limit. The limit lets a light publisher continue when heavy ones have used up a
 * queue's credit. Use it only on that loop.
 */
public final class CreditAccount {
    private static final long NOT_WAITING = -1;

    private final Credits credits;
    private final long limitBytes;
    private final Runnable onCredit;
    private final Set<Overdraft> overdrafts = new HashSet<>();
    private long overdrawnBytes;
    private long wakeAtBytes = NOT_WAITING;

    /** @param onCredit runs when a blocked publisher may continue; it must not publish in that call */
    public CreditAccount(Credits credits, long limitBytes, Runnable onCredit) {
        this.credits = credits;
        this.limitBytes = limitBytes;
        this.onCredit = onCredit;
    }

    /** Spends credit for a message. The caller must send the message before it returns to the loop. */
    public void spend(CreditSource source, int bytes) {
        Credit credit = credits.with(source);
        if (!credit.spend(bytes)) {
            overdrafts.add(credit.overdraw(this, bytes));
            hold(bytes);
        }
    }

    /**
     * Adds the bytes of messages that wait on this loop, and have not been sent to a queue yet, to the publisher's
     * overdraft. A negative amount releases them.
     */
    public void hold(long bytes) {
        overdrawnBytes += bytes;
        assert overdrawnBytes >= 0 : "an account is repaid no more than it has overdrawn";
        if (bytes > 0 && overdrawnBytes > limitBytes / 2) {
            credits.sweepLater();
        } else if (overdrawnBytes <= wakeAtBytes) {
            wakeAtBytes = NOT_WAITING;
            onCredit.run();
        }
    }

    void repay(Overdraft overdraft) {
        overdrafts.remove(overdraft);
        hold(-overdraft.bytes);
    }

    public boolean isOverdrawn() {
        return overdrawnBytes > 0;
    }

    /** Whether the publisher must stop. If so, a call of {@code onCredit} follows. */
    public boolean isBlocked() {
        return isBlockedExcept(source -> false);
    }

    /** As {@link #isBlocked}, but it ignores what was sent beyond the credit of the exempt queues. */
    public boolean isBlockedExcept(Predicate<CreditSource> isExempt) {
        if (overdrawnBytes <= limitBytes) {
            return false;
        }
        long allowed = limitBytes;
        for (Overdraft overdraft : overdrafts) {
            allowed += isExempt.test(overdraft.source) ? overdraft.bytes : 0;
        }
        wakeAtBytes = overdrawnBytes > allowed ? allowed : NOT_WAITING;
        return overdrawnBytes > allowed;
    }
}
