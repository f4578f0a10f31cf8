package io.jumpmq.broker.leader;

import io.jumpmq.broker.leader.QueueMailbox.Hold;
import io.jumpmq.broker.queue.MessageQueue;
import io.jumpmq.broker.queue.log.MessageLog;
import io.jumpmq.broker.queue.settings.QueueSettings;

/** Gives a local queue the settings that the catalog has for it. It runs on the queue's loop. */
record SettingsChanges(LeaderContext leader, MessageLog log, MessageQueue core) {
    /** Applies the latest settings to a queue that has not recovered yet, unless they have another key or tenant. */
    void start() {
        QueueSettings latest = leader.queue().settings();
        core.update(
                core.settings().mayBecome(latest) ? latest : core.settings(),
                leader.loop().nowMillis());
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
