package io.jumpmq.broker.catalog.log;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Timer;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * Lets any loop wait until this process's catalog meets a condition. Conditions are tested on the catalog's loop,
 * between its other work, so they never see a change that is only partly applied. They are tested when the wait begins,
 * after each change, and when the node loses or regains its quorum.
 */
public final class CatalogWaits {
    /** The timeout of a wait that only its condition ends. */
    public static final long NO_TIMEOUT = Long.MAX_VALUE;

    private final class Wait {
        final Loop from;
        final BooleanSupplier condition;
        final Runnable then;
        Timer timeout = Timer.NONE;

        Wait(Loop from, BooleanSupplier condition, Runnable then) {
            this.from = from;
            this.condition = condition;
            this.then = then;
        }

        void begin(long timeoutMillis) {
            if (condition.getAsBoolean()) {
                end();
                return;
            }
            waits.add(this);
            if (timeoutMillis != NO_TIMEOUT) {
                timeout = loop.schedule(this::end, timeoutMillis);
            }
        }

        void end() {
            waits.remove(this);
            timeout.cancel();
            loop.send(from, Runnable::run, then);
        }
    }

    private final Loop loop;
    private final Set<Wait> waits = new LinkedHashSet<>();
    private boolean isTestDue;

    CatalogWaits(Loop loop) {
        this.loop = loop;
    }

    /** Runs an action on the calling loop once the condition holds, or the timeout has passed. */
    public void await(Loop from, BooleanSupplier condition, long timeoutMillis, Runnable then) {
        from.send(loop, new Wait(from, condition, then)::begin, timeoutMillis);
    }

    /** Runs an action on the calling loop once the change that the catalog is applying now is complete. */
    public void afterChange(Loop from, Runnable then) {
        await(from, () -> true, NO_TIMEOUT, then);
    }

    /** Has the conditions tested once the catalog's loop has finished its current work. Call it on that loop. */
    public void changed() {
        if (!isTestDue && !waits.isEmpty()) {
            isTestDue = true;
            loop.submit(CatalogWaits::test, this);
        }
    }

    private void test() {
        isTestDue = false;
        for (Wait wait : List.copyOf(waits)) {
            if (wait.condition.getAsBoolean()) {
                wait.end();
            }
        }
    }
}
