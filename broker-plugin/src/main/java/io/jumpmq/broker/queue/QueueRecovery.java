package io.jumpmq.broker.queue;

import io.jumpmq.broker.queue.backlog.Backlog;
import io.jumpmq.broker.queue.backlog.QueueOutput;
import io.jumpmq.broker.queue.backlog.QueueStorage;
import io.jumpmq.broker.queue.dedup.Deduplication;
import io.jumpmq.broker.queue.dedup.IdRecovery;
import io.jumpmq.broker.queue.delivery.Feed;
import io.jumpmq.broker.queue.forward.DeadLettering;
import io.jumpmq.broker.queue.log.LogReplay;
import io.jumpmq.broker.queue.log.StateSlot;
import io.jumpmq.broker.queue.retry.Retries;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.stored.LogListener;
import io.jumpmq.metrics.QueueEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Restores a queue from its log: first its saved state, such as paused keys and deduplication ids, then its messages.
 */
record QueueRecovery(
        QueueStorage storage,
        Backlog ready,
        Feed feed,
        Retries retries,
        DeadLettering deadLetters,
        Deduplication window,
        QueuePause pause,
        BackOffs backOffs,
        QueueOutput output) {
    /** See {@link MessageQueue#recover}. */
    void run(
            QueueSettings settings,
            LogListener.Recovered recovered,
            BooleanSupplier isClosed,
            long nowMillis,
            Runnable then) {
        storage.continueFrom(recovered.end());
        LogReplay replay = new LogReplay(storage.log(), isClosed);
        IdRecovery ids = new IdRecovery(window, storage, nowMillis);
        List<LogListener.Stored> ofKeys = new ArrayList<>();
        Consumer<LogListener.Stored> states = record -> {
            storage.states().recovered(record);
            if (KeyChange.STATE_OF_KEYS.stream().anyMatch(slot -> slot.has(record))) {
                ofKeys.add(record);
            } else if (StateSlot.BACK_OFFS.has(record)) {
                backOffs.recovered(record);
            }
        };
        Runnable finish = () -> {
            pause.restore(nowMillis);
            restoreKeys(ofKeys, KeyChange.position(settings, storage));
            restore(recovered);
            then.run();
        };
        List<LogListener.Stored> records = new ArrayList<>();
        replay.read(recovered.states(), records::add, this::stateLost, () -> {
            storage.times().recover(records, recovered.end());
            records.forEach(states.andThen(ids::visit));
            ids.finish(replay, finish);
        });
    }

    /** Restores the state of keys and tenants, and deletes that of earlier ones. */
    private void restoreKeys(List<LogListener.Stored> records, long keyChangePosition) {
        for (LogListener.Stored record : records) {
            if (record.position() < keyChangePosition) {
                storage.states().delete(record.position());
            } else if (StateSlot.TENANTS.has(record)) {
                ready.stateRecovered(record);
            } else {
                retries.recovered(record);
            }
        }
        ready.restoreState(keyChangePosition);
    }

    private void stateLost(long position) {
        output.report(new QueueEvent.StateLost(position));
        storage.log().delete(position);
    }

    private void restore(LogListener.Recovered recovered) {
        if (recovered.last() >= 0) {
            ready.recover(recovered);
        }
        // A back-off may add a tenant, which displaces idle ones. Until now, all tenants have looked idle.
        backOffs.restore();
        if (recovered.table() != null) {
            feed.restoreTable(recovered.table());
        }
        retries.restorePauses();
        deadLetters.recover(recovered.dead());
    }
}
