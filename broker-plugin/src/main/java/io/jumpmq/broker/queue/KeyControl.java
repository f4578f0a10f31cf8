package io.jumpmq.broker.queue;

import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.backlog.Backlog;
import io.jumpmq.broker.queue.backlog.QueueStorage;
import io.jumpmq.broker.queue.delivery.Deliveries;
import io.jumpmq.broker.queue.delivery.UnackedMessages;
import io.jumpmq.broker.queue.elastic.BucketBacklog;
import io.jumpmq.broker.queue.elastic.KeyLookup;
import io.jumpmq.broker.queue.elastic.keys.MessageKeys;
import io.jumpmq.broker.queue.forward.DeadLettering;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.KeyOperations;
import io.jumpmq.broker.queue.port.KeyOperations.Action;
import io.jumpmq.broker.queue.port.KeyOperations.Outcome;
import io.jumpmq.broker.queue.port.KeyRange;
import io.jumpmq.broker.queue.retry.ChosenTimes;
import io.jumpmq.broker.queue.retry.KeyState;
import io.jumpmq.broker.queue.retry.OldestKeys;
import io.jumpmq.broker.queue.retry.Retries;
import io.jumpmq.broker.queue.stats.StuckFigures;
import io.jumpmq.broker.queue.stats.StuckKey;
import io.jumpmq.broker.queue.stats.StuckKeys;
import io.jumpmq.broker.queue.stored.LogListener;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Carries out {@link KeyOperations} on the queue's loop. It has no state of its own. */
public final class KeyControl {
    /**
     * The result of a search for a key's first message. The message is null unless the outcome is {@link Outcome#DONE}.
     */
    public record Found(Outcome outcome, LogListener.@Nullable Stored message) {}

    private final Backlog ready;
    private final UnackedMessages unacked;
    private final Deliveries deliveries;
    private final DeadLettering deadLetters;
    private final Retries retries;
    private final HangDetector hangs;
    private final QueueStorage storage;
    private final BooleanSupplier isPaused;

    /** Null unless the queue is elastic. */
    private final @Nullable KeyLookup elastic;

    /** The keys that listings and actions on all keys see. */
    private final Predicate<byte[]> selection;

    KeyControl(QueueParts parts) {
        this.ready = parts.ready();
        this.unacked = parts.unacked();
        this.deliveries = parts.deliveries();
        this.deadLetters = parts.deadLetters();
        this.retries = parts.retries();
        this.hangs = parts.overdue();
        this.storage = parts.storage();
        this.isPaused = () -> parts.pause().period() != null;
        this.elastic = ready instanceof BucketBacklog buckets ? new KeyLookup(buckets) : null;
        this.selection = key -> true;
    }

    private KeyControl(KeyControl all, Predicate<byte[]> selection) {
        this.ready = all.ready;
        this.unacked = all.unacked;
        this.deliveries = all.deliveries;
        this.deadLetters = all.deadLetters;
        this.retries = all.retries;
        this.hangs = all.hangs;
        this.storage = all.storage;
        this.isPaused = all.isPaused;
        this.elastic = all.elastic;
        this.selection = selection;
    }

    /** See {@link KeyOperations#matching}. Any thread may call it. */
    public KeyControl matching(Predicate<byte[]> selected) {
        return new KeyControl(this, selected);
    }

    private Stream<KeyState> selectedFailing() {
        return retries.stuck().filter(state -> selection.test(state.key()));
    }

    private List<QueueEntry> selectedOverdue(long minAgeMillis, long nowMillis) {
        return hangs.find(minAgeMillis, nowMillis).stream()
                .filter(entry -> selection.test(KeyState.shortened(ready.keyOf(entry.message()))))
                .toList();
    }

    // Actions.

    /** Retries a parked key now. In a plain queue, it retries all parked messages with this routing key. */
    public Outcome retry(byte[] key, long nowMillis) {
        Outcome outcome = Outcome.NOT_PARKED;
        for (long id : idsOf(key)) {
            Outcome one = retries.actions().retry(id);
            outcome = outcome == Outcome.DONE ? outcome : one;
        }
        deliveries.deliverReady(nowMillis);
        return outcome;
    }

    /**
     * Removes the time to which a key's first message is postponed from the log, so that a restart cannot undo an operator's
     * retry. A leader that has not offered the message yet knows of the postponement in no other way. It also ends a
     * retry delay that such a leader would begin anew. Returns whether there was either.
     */
    public boolean endPostponement(Found found, long nowMillis) {
        LogListener.Stored stored = found.message;
        QueueEntry entry =
                stored != null && ChosenTimes.isAhead(stored, nowMillis, storage.times()) ? ready.remove(stored) : null;
        if (entry != null) {
            storage.annotate(entry, ChosenTimes.without(entry.message().header()));
            ready.restore(entry);
        }
        return entry != null || (stored != null && retries.endLostDelay(stored));
    }

    public Outcome pause(byte[] key, long nowMillis) {
        return pause(key, QueueEntry.NEVER, nowMillis);
    }

    public Outcome pause(byte[] key, long untilMillis, long nowMillis) {
        Outcome outcome = elastic == null
                ? Outcome.NOT_ELASTIC
                : retries.actions().pause(idsOf(key).get(0), key, untilMillis, nowMillis);
        deliveries.deliverReady(nowMillis);
        return outcome;
    }

    public Outcome resume(byte[] key, long nowMillis) {
        Outcome outcome = elastic == null
                ? Outcome.NOT_ELASTIC
                : retries.actions().resume(idsOf(key).get(0));
        deliveries.deliverReady(nowMillis);
        return outcome;
    }

    /** See {@link KeyOperations#actOnAll}. */
    public int actOnAll(Action action, long nowMillis) {
        if (action == Action.RETRY) {
            retries.endLostDelays(); // Their keys are not known, so the selection cannot apply.
        }
        long[] ids = affected(action).mapToLong(KeyState::id).toArray();
        for (long id : ids) {
            switch (action) {
                case RETRY -> retries.actions().retryInTurn(id, nowMillis);
                case RESUME -> retries.actions().resume(id);
                case PAUSE, SKIP -> throw new IllegalArgumentException(action + " takes one key");
            }
        }
        deliveries.deliverReady(nowMillis);
        return ids.length;
    }

    private Stream<KeyState> affected(Action action) {
        return selectedFailing().filter(state -> switch (action) {
            case RETRY -> state.awaitsRetry();
            case RESUME -> state.isPaused();
            case SKIP -> state.position() != KeyState.NO_MESSAGE;
            case PAUSE -> false;
        });
    }

    /** The operations on a range of a key's messages. */
    public KeyBacklog backlog(KeyRange range) {
        long id = elastic == null ? 0 : idsOf(range.key()).get(0);
        return new KeyBacklog(ready, unacked, deliveries, retries, storage, range, elastic, id);
    }

    /**
     * Dead-letters the message that {@link #find} has found, so that the key's later messages can be delivered. The
     * dead letter is not yet safe when this returns; see {@link #deadLetters}.
     */
    public Outcome skip(Found found, long nowMillis) {
        if (found.message == null) {
            return found.outcome;
        }
        long position = found.message.position();
        QueueEntry held = unacked.get(position, unacked.attemptAt(position));
        if (held != null && held.relayed()) {
            return Outcome.RELAYED;
        }
        return deliveries.skip(found.message, nowMillis) ? Outcome.DONE : Outcome.OTHER_POSITION;
    }

    /** The part that tells what becomes of a skipped message. */
    public DeadLettering deadLetters() {
        return deadLetters;
    }

    /**
     * Returns the {@linkplain Backlog#keyId internal ids} of a key that an operator has named. In an elastic queue, the
     * id is the key's hash. In a plain queue, the ids are the positions of the failing messages with this routing key,
     * or else the position of the oldest unacknowledged message if it has this routing key.
     *
     * <p>Stuck keys are first compared by the text under which they are listed. Hashing that text could give the wrong
     * id, because it may be a shortened key, or stand for a value that is not a string.
     */
    private List<Long> idsOf(byte[] key) {
        List<Long> listed = retries.idsOf(key).sorted().boxed().toList();
        if (!listed.isEmpty()) {
            return listed;
        }
        return elastic != null
                ? List.of(MessageKeys.hash(key))
                : Stream.ofNullable(hangs instanceof PlainHangs plain ? plain.head() : null)
                        .filter(head -> Arrays.equals(ready.keyOf(head.message()), key))
                        .map(this::idOf)
                        .toList();
    }

    private long idOf(QueueEntry entry) {
        return ready.keyId(entry.message(), entry.position());
    }

    /**
     * Finds a key's oldest ready or unsettled message, at once or after reading the log.
     *
     * @param position the position that the message must have, or {@link KeyOperations#ANY_POSITION}. In a plain queue,
     *     it selects among several failing messages with this routing key. While the queue is paused, it selects any message of the key
     */
    public void find(byte[] key, long position, Receiver<Found> receiver) {
        List<Long> ids = idsOf(key);
        if (position != KeyOperations.ANY_POSITION && isPaused.getAsBoolean()) {
            search(
                    elastic == null ? position : ids.get(0),
                    key,
                    position - 1,
                    0,
                    found -> receiver.receive(
                            isAt(found.message, key, position) ? found : new Found(Outcome.NO_MESSAGE, null)));
            return;
        } else if (ids.isEmpty()) {
            receiver.receive(new Found(Outcome.NO_MESSAGE, null));
            return;
        }
        search(ids.contains(position) ? position : ids.get(0), key, -1, 0, expecting(position, receiver));
    }

    private boolean isAt(LogListener.@Nullable Stored stored, byte[] key, long position) {
        return stored != null
                && stored.position() == position
                && !stored.isState()
                && stored.death() == null
                && (elastic != null || Arrays.equals(ready.keyOf(stored.message()), key));
    }

    /** Finds the message at a position of an elastic queue, whether or not its key has earlier ones. */
    public void findAt(byte[] key, long position, Receiver<Found> receiver) {
        search(idsOf(key).get(0), key, position - 1, 0, expecting(position, receiver));
    }

    /** Finds the first message after a position of the elastic queue's key with this id. */
    void findAfter(long id, byte[] key, long position, Receiver<Found> receiver) {
        search(id, key, position, 0, receiver);
    }

    private static Receiver<Found> expecting(long position, Receiver<Found> receiver) {
        return found -> {
            boolean isOther = found.message != null
                    && position != KeyOperations.ANY_POSITION
                    && position != found.message.position();
            receiver.receive(isOther ? new Found(Outcome.OTHER_POSITION, null) : found);
        };
    }

    /**
     * Searches for the key's first message after position {@code after}. Messages may be paged in or out while the log
     * is read, so both memory and the log are searched again after each read.
     */
    private void search(long id, byte[] key, long after, int reads, Receiver<Found> receiver) {
        long nextPagedOut = elastic != null ? elastic.nextPagedOut(id, key, after) : id > after ? id : Long.MAX_VALUE;
        QueueEntry held = firstInMemory(id, key, after, nextPagedOut);
        long pagedOut = held == null ? nextPagedOut : held.position();
        if (held != null && held.hasBody()) {
            receiver.receive(new Found(Outcome.DONE, held.stored(held.persistent())));
        } else if (pagedOut == Long.MAX_VALUE) {
            receiver.receive(new Found(Outcome.NO_MESSAGE, null));
        } else if (reads == KeyOperations.MAX_SEARCHED) {
            receiver.receive(new Found(Outcome.SEARCH_LIMIT, null));
        } else {
            storage.log().read(pagedOut, 1, 1, loaded -> {
                LogListener.Stored read =
                        loaded.messages().isEmpty() ? null : loaded.messages().get(0);
                if (read != null && read.position() == pagedOut && ready.keyId(read.message(), pagedOut) == id) {
                    receiver.receive(new Found(Outcome.DONE, read));
                } else if (loaded.unreadable().stream().anyMatch(one -> one.position() == pagedOut)) {
                    receiver.receive(new Found(Outcome.UNREADABLE, null));
                } else {
                    search(id, key, pagedOut, reads + 1, receiver);
                }
            });
        }
    }

    private @Nullable QueueEntry firstInMemory(long id, byte[] key, long after, long upTo) {
        @Nullable QueueEntry[] first = {null};
        Consumer<QueueEntry> visitor = entry -> {
            QueueEntry best = first[0];
            if (entry.position() > after
                    && entry.position() <= (best == null ? upTo : best.position())
                    && idOf(entry) == id) {
                first[0] = entry;
            }
        };
        unacked.entries().forEach(visitor);
        if (elastic == null) {
            ready.forEachHeld(visitor);
        } else {
            elastic.forEachHeld(id, key, visitor);
        }
        return first[0];
    }

    // Queries about parked keys, for ring waits.

    /** See {@link KeyOperations#paused}. */
    public List<byte[]> paused() {
        return retries.paused().map(KeyState::key).toList();
    }

    /** The parked keys of an elastic queue that have a message before a position. */
    public Stream<byte[]> parkedBefore(long position) {
        return elastic == null
                ? Stream.empty()
                : elastic.parkedBefore(position)
                        .map(id -> Objects.requireNonNull(retries.key(id)).key());
    }

    // Listings for operators.

    /** Any thread may call it. */
    public StuckFigures figures() {
        return hangs.hangs().addTo(retries.figures());
    }

    /** See {@link KeyOperations#failedAttempts}. */
    public long failedAttempts() {
        return retries.failures().attempts();
    }

    /** See {@link KeyOperations#stuck}. */
    public StuckKeys stuck(long minAgeMillis, int limit, long nowMillis) {
        OldestKeys failing = OldestKeys.of(selectedFailing(), limit);
        List<QueueEntry> held = selectedOverdue(minAgeMillis, nowMillis);
        List<Long> ids = Stream.concat(
                        failing.ids().stream(), held.stream().limit(limit).map(this::idOf))
                .toList();
        List<StuckKey> oldest = describe(ids, nowMillis)
                .sorted(Comparator.comparingLong(StuckKey::ageMillis).reversed())
                .limit(limit)
                .toList();
        return new StuckKeys(failing.total() + held.size(), oldest);
    }

    /** See {@link KeyOperations#affected}. */
    public StuckKeys affected(Action action, int offset, int limit, long nowMillis) {
        boolean skips = action == Action.SKIP;
        List<Long> held = (skips ? selectedOverdue(KeyOperations.OVERDUE_MILLIS, nowMillis) : List.<QueueEntry>of())
                .stream().map(this::idOf).toList();
        Set<Long> spared = skips ? possiblyHealthy(held, nowMillis) : Set.of();
        OldestKeys failing =
                OldestKeys.of(affected(action).filter(state -> !spared.contains(state.id())), (long) offset + limit);
        List<Long> overdue = held.stream().filter(id -> !spared.contains(id)).toList();
        List<Long> page = Stream.concat(failing.ids().stream(), overdue.stream())
                .skip(offset)
                .limit(limit)
                .toList();
        return new StuckKeys(
                failing.total() + overdue.size(), describe(page, nowMillis).toList());
    }

    /** The overdue and the failing keys whose message may be healthy. */
    private Set<Long> possiblyHealthy(List<Long> overdueIds, long nowMillis) {
        List<Long> ids = Stream.concat(
                        overdueIds.stream(),
                        unacked.entries().map(this::idOf).filter(id -> retries.stuckKey(id) != null))
                .toList();
        List<StuckKey> keys = describe(ids, nowMillis).toList();
        return IntStream.range(0, ids.size())
                .filter(index -> keys.get(index).mayBeHealthy())
                .mapToObj(ids::get)
                .collect(Collectors.toSet());
    }

    private Stream<StuckKey> describe(List<Long> ids, long nowMillis) {
        Map<Long, QueueEntry> unsettled = new HashMap<>();
        unacked.entries()
                .forEach(entry -> unsettled.merge(idOf(entry), entry, (a, b) -> a.position() < b.position() ? a : b));

        Map<Long, Integer> counts = elastic == null ? Map.of() : elastic.countReady(ids);
        Predicate<QueueEntry> mayBeBlameless = hangs.mayBeBlameless(nowMillis);
        return ids.stream()
                .map(id -> describe(
                        id,
                        retries.stuckKey(id),
                        unsettled.get(id),
                        mayBeBlameless,
                        counts.getOrDefault(id, 0),
                        nowMillis));
    }

    private StuckKey describe(
            long id,
            @Nullable KeyState state,
            @Nullable QueueEntry unsettled,
            Predicate<QueueEntry> mayBeBlameless,
            int readyCount,
            long nowMillis) {
        boolean hasOtherCause = unsettled != null && mayBeBlameless.test(unsettled);
        String holder =
                unsettled == null || unsettled.consumer() == null ? null : KeyLookup.nameOf(unsettled.consumer());
        byte[] key = state != null
                ? state.key()
                : KeyState.shortened(
                        ready.keyOf(Objects.requireNonNull(unsettled).message()));
        int atMost = readyCount + (elastic == null ? 0 : elastic.countUnread(id, key));
        if (state != null) {
            boolean isReady = state.position() != KeyState.NO_MESSAGE && unacked.attemptAt(state.position()) == 0;
            int first = isReady ? 1 : 0;
            return state.describe(
                    holder, hasOtherCause, Math.max(0, readyCount - first), Math.max(0, atMost - first), nowMillis);
        }
        QueueEntry entry = Objects.requireNonNull(unsettled);
        return new StuckKey(
                key,
                StuckKey.State.UNACKNOWLEDGED,
                entry.position(),
                hangs.ageMillis(entry, nowMillis),
                Math.max(0, entry.acquiredCount()),
                null,
                null,
                false,
                -1,
                holder,
                hasOtherCause,
                readyCount,
                atMost);
    }
}
