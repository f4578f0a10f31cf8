package io.jumpmq.broker.flow;

import io.jumpmq.broker.loop.Loop;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Flow control between one event loop and the queues that it publishes to. It tracks the loop's credit with each queue,
 * in bytes of message memory. Use it only on that loop.
 *
 * <p>The loop may send a queue a fixed number of bytes (one <i>window</i>) more than the queue has granted, and
 * requests a grant after each quarter of a window. Bytes beyond the window are an <i>overdraft</i> of the publisher's
 * {@link CreditAccount}, which a later grant repays.
 *
 * <p>While more than {@value #MAX_WINDOWS} windows are outstanding in total, every message is an overdraft. So memory
 * does not grow with the number of queues, and each publisher still waits only for the queues that it uses.
 */
public final class Credits {
    private static final int MAX_WINDOWS = 4;

    private final Loop loop;
    private final Map<CreditSource, Credit> bySource = new LinkedHashMap<>();
    private long totalOutstanding;
    private long spentSinceSweep;
    private boolean isSweepDue;

    public Credits(Loop loop) {
        this.loop = loop;
    }

    /**
     * Spends credit for a sender that cannot wait. Returns false, and spends none, if {@code limitBytes} or more were
     * sent to the queue and not yet granted back.
     */
    public boolean trySpend(CreditSource source, int bytes, long limitBytes) {
        Credit credit = with(source);
        if (credit.spent - credit.granted >= limitBytes) {
            return false;
        }
        credit.spend(bytes);
        return true;
    }

    /** Drops the reference to a deleted queue. Any thread. */
    public void forget(CreditSource source) {
        loop.submit(this::remove, source);
    }

    private void remove(CreditSource source) {
        Credit credit = bySource.remove(source);
        if (credit != null) {
            credit.requested = credit.spent;
            credit.grant(credit.spent);
        }
    }

    Credit with(CreditSource source) {
        Credit credit = bySource.get(source);
        if (credit == null) {
            credit = new Credit(source);
            bySource.put(source, credit);
        }
        return credit;
    }

    /**
     * Schedules a credit request to each queue with outstanding bytes, even if they are less than a quarter of a
     * window. It runs after the current call.
     */
    void sweepLater() {
        if (!isSweepDue) {
            isSweepDue = true;
            loop.send(loop, Credits::sweep, this);
        }
    }

    private void sweep() {
        isSweepDue = false;
        spentSinceSweep = 0;
        bySource.values().removeIf(credit -> credit.granted == credit.spent);
        assert totalOutstanding
                        == bySource.values().stream()
                                .mapToLong(credit -> credit.spent - credit.granted)
                                .sum()
                : "the total is the sum of what is outstanding with each queue";
        bySource.values().forEach(Credit::request);
    }

    /** Bytes that one account has sent beyond a window. */
    static final class Overdraft {
        final CreditAccount account;
        final CreditSource source;
        long bytes;

        /** The value of {@code Credit.spent} just after these bytes were sent. */
        private long end;

        private Overdraft(CreditAccount account, CreditSource source) {
            this.account = account;
            this.source = source;
        }
    }

    /** The credit with one queue. */
    final class Credit {
        private final CreditSource source;
        private final ArrayDeque<Overdraft> overdrafts = new ArrayDeque<>(0);

        // Running totals of bytes for this queue: granted <= requested <= spent.
        private long granted;
        private long requested;
        private long spent;

        private boolean isRequestDue;
        private int lastWindow;
        private long lastWindowTurn = -1;

        private Credit(CreditSource source) {
            this.source = source;
        }

        /**
         * Returns the source's credit window. It is read once per turn, because it depends on counters that other
         * threads write.
         */
        private int window() {
            if (lastWindowTurn != loop.turns()) {
                lastWindowTurn = loop.turns();
                lastWindow = source.creditWindow();
            }
            return lastWindow;
        }

        /** Returns whether the bytes fit into the window. */
        boolean spend(int bytes) {
            int window = window();
            spent += bytes;
            totalOutstanding += bytes;
            spentSinceSweep += bytes;
            if (spentSinceSweep > nominal(window) * MAX_WINDOWS / 2) {
                sweepLater();
            } else if (spent - requested >= nominal(window) / 4 && !isRequestDue) {
                isRequestDue = true;
                loop.send(loop, Credit::request, this);
            }
            return spent - granted <= usable(window);
        }

        /** Records the bytes that were just spent as an overdraft. */
        Overdraft overdraw(CreditAccount account, int bytes) {
            Overdraft last = overdrafts.peekLast();
            if (last == null || last.account != account || last.end <= requested) {
                last = new Overdraft(account, source);
                overdrafts.add(last);
            }
            last.bytes += bytes;
            last.end = spent;
            return last;
        }

        /**
         * Requests a grant for the bytes sent so far, but for at most one window beyond the last grant. So the rate at
         * which a queue grants limits many publishers as effectively as it limits one.
         */
        private void request() {
            isRequestDue = false;
            long upTo = Math.min(spent, granted + nominal(window()));
            if (upTo > requested) {
                requested = upTo;
                source.requestCredit(loop, () -> grant(upTo));
            }
        }

        private void grant(long upTo) {
            if (upTo <= granted) {
                return;
            }
            assert upTo <= requested && requested <= spent : "a queue grants only what was spent and requested";
            totalOutstanding -= upTo - granted;
            granted = upTo;
            int window = window();
            while (!overdrafts.isEmpty() && overdrafts.element().end <= granted + usable(window)) {
                Overdraft repaid = overdrafts.remove();
                repaid.account.repay(repaid);
            }
            if (!overdrafts.isEmpty() || spent - requested >= nominal(window) / 4) {
                request();
            }
            assert overdrafts.isEmpty() || requested > granted : "an overdraft always waits for an open request";
        }
    }

    private long usable(int window) {
        return totalOutstanding > MAX_WINDOWS * nominal(window) ? 0 : window;
    }

    /**
     * The window size that credit requests are based on. It stays positive when an alarm reduces the real window to 0.
     */
    private static long nominal(int window) {
        return Math.max(window, CreditSource.LOCAL_WINDOW_BYTES);
    }
}
