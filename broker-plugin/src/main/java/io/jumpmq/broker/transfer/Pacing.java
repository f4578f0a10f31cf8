package io.jumpmq.broker.transfer;

import io.jumpmq.broker.flow.CreditAccount;
import io.jumpmq.broker.flow.Credits;
import io.jumpmq.broker.flow.Signal;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.QueuePort;
import java.util.function.Function;

/**
 * Applies the flow control of a publishing connection to a {@link Transfer}: it waits for its target queues' credit,
 * and during resource alarms.
 */
public final class Pacing {
    private static final long MAX_OVERDRAFT_BYTES = 512 << 10;

    private final CreditAccount credit;
    private final Signal.Watch alarmWatch;
    private final Function<QueuePort[], String> alarms;
    private Runnable resume = () -> {};
    private String alarm = "";

    /** @param alarms returns the alarm that forbids publishing to the given queues, or an empty string */
    public Pacing(Loop loop, Credits credits, Signal alarmChanges, Function<QueuePort[], String> alarms) {
        this.credit = new CreditAccount(credits, MAX_OVERDRAFT_BYTES, () -> loop.send(loop, Runnable::run, resume));
        this.alarmWatch = alarmChanges.watch(loop, () -> resume.run());
        this.alarms = alarms;
    }

    public void start(Transfer transfer) {
        resume = transfer::resume;
    }

    /**
     * Spends credit for a message to these queues. Returns false instead if the message must wait, and then resumes the
     * transfer later.
     */
    public boolean admit(Message message, QueuePort... queues) {
        alarm = alarms.apply(queues);
        if (!alarm.isEmpty() || credit.isBlocked()) {
            alarmWatch.start();
            return false;
        }
        for (QueuePort queue : queues) {
            credit.spend(queue, message.footprint());
        }
        return true;
    }

    /** The alarm that blocked the last message, or empty. */
    public String alarm() {
        return alarm;
    }

    public void stop() {
        alarmWatch.stop();
    }
}
