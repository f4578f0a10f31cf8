package io.jumpmq.broker.leader;

import io.jumpmq.broker.leader.QueueMailbox.Hold;
import io.jumpmq.broker.queue.MessageQueue;
import io.jumpmq.broker.queue.log.MessageLog;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.stored.LogListener.Recovered;
import java.util.function.Consumer;

/** Gives a local queue the settings that the catalog has for it. It runs on the queue's loop. */
record SettingsChanges(LeaderContext leader, MessageLog log, MessageQueue core) {
    /**
     * Applies the latest settings to a queue that has not recovered yet, and passes on what it is to recover. A node that
     * replays its catalog creates a queue and lists its log before it reaches a change, so the log may be listed again.
     */
    void start(Recovered listed, Consumer<Recovered> then) {
        QueueSettings latest = leader.queue().settings();
        boolean isListedAsNeeded = latest.keyChanges() == core.settings().keyChanges();
        core.startWith(latest, leader.loop().nowMillis());
        if (isListedAsNeeded) {
            then.accept(listed);
        } else {
            log.recover(latest, again -> then.accept(again.withSeen(listed.seen())));
        }
    }

    boolean isBehind() {
        return !core.settings().equals(leader.queue().settings());
    }

    /** Applies the latest settings before any later work. The mailbox must be open. */
    void apply() {
        QueueSettings latest = leader.queue().settings();
        if (latest.keyChanges() == core.settings().keyChanges()) {
            core.update(latest, leader.loop().nowMillis());
        } else {
            leader.mailbox().hold(Hold.KEY_CHANGE);
            changeKeys(latest);
        }
    }

    private void changeKeys(QueueSettings next) {
        long revision = core.prepareKeyChange();
        log.recover(next, listed -> {
            if (leader.mailbox().isClosed()) {
                return;
            } else if (core.changeKeys(next, listed, revision, leader.loop().nowMillis())) {
                leader.mailbox().release(Hold.KEY_CHANGE);
            } else {
                changeKeys(next);
            }
        });
    }
}
