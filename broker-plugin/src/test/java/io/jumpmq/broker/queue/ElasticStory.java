package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.ElasticModel.idOf;
import static io.jumpmq.broker.queue.ElasticModel.require;
import static io.jumpmq.broker.queue.settings.ElasticSettings.PER_KEY;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.fence.Route;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.ElasticModel.Item;
import io.jumpmq.broker.queue.ElasticModel.Unsettled;
import io.jumpmq.broker.queue.backlog.Capacities;
import io.jumpmq.broker.queue.backlog.PagedSequence;
import io.jumpmq.broker.queue.backlog.QueueOutput;
import io.jumpmq.broker.queue.backlog.UnusedReason;
import io.jumpmq.broker.queue.consumer.ConsumerEndpoint;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.dedup.CopyMark;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.KeyOperations;
import io.jumpmq.broker.queue.port.KeyOperations.Outcome;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.Resumed;
import io.jumpmq.broker.queue.port.Resumption;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.DeliveryLimits;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.settings.MemberOptions;
import io.jumpmq.broker.queue.settings.QueueSettings.OnReject;
import io.jumpmq.broker.queue.settings.RetrySettings;
import io.jumpmq.broker.queue.settings.TenantRules;
import io.jumpmq.broker.queue.settings.TenantSettings;
import io.jumpmq.broker.queue.stats.ElasticSnapshot;
import io.jumpmq.broker.queue.stats.StuckKey;
import io.jumpmq.broker.queue.stored.DeathReason;
import io.jumpmq.broker.queue.stored.LogListener;
import io.jumpmq.ring.Assignment;
import io.jumpmq.simulation.Story;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Random publishers, consumers, operators and leaders act on one elastic queue, and {@link ElasticModel} checks each
 * step.
 */
final class ElasticStory extends Story implements ConsumerEndpoint, QueueOutput {
    static final String MEMBERSHIP = "membership events";

    /** The story has one queue, so no departure involves another. */
    private static final List<Settlement> SETTLEMENTS =
            List.copyOf(EnumSet.complementOf(EnumSet.of(Settlement.BUSY_DEPARTURE, Settlement.SHARED_DEPARTURE)));

    private static final int STEPS = 1_000;
    private static final int MAX_CONSUMERS = 8;
    private static final int NAMES = 6;
    private static final int MAX_DELAY_MILLIS = 700;
    private static final long NEVER = Long.MAX_VALUE;

    private final NumberedKeys keys = new NumberedKeys(1 + random.nextInt(60), oneOf(2, 3, 3, 6, 15));
    private final Capacities capacities = DrawnCapacities.withoutLateRetries(random);
    private final int maxParkedKeys = DrawnCapacities.parkedKeys(random);
    private final int namedPercent = oneOf(0, 50, 100);
    private final boolean isQuorum = random.nextBoolean();
    private final long maxLength = oneOf(5, 40, 1_000_000, 1_000_000);
    private final int expiringPercent = oneOf(0, 0, 10, 100);
    private final int deliveryLimit = oneOf(0, 2, 1_000);
    private final RetrySettings retry = new RetrySettings(
            oneOf(List.of(RetrySettings.Type.values())),
            oneOf(1, 100, 400),
            MAX_DELAY_MILLIS,
            RetrySettings.LINEAR,
            random.nextBoolean());
    private final OnReject onReject = oneOf(List.of(OnReject.values()));
    private final boolean deduplicates = random.nextBoolean();
    private final ResendModel resends = new ResendModel();

    /** The model's ids of the workers' copies, by their marks. */
    private final Map<String, Integer> copies = new HashMap<>();

    private final Rules rules = (isQuorum
                    ? Rules.plain().quorum()
                    : Rules.plain().durable())
            .deadLettering()
            .maxLength(maxLength)
            .retry(retry)
            .onReject(onReject)
            .deduplicating(deduplicates ? 3_600_000 : 0)
            .deliveryLimit(deliveryLimit);
    private final ElasticModel model = new ElasticModel(
            new ElasticSettings(
                    oneOf(16, 17, 32),
                    null,
                    null,
                    oneOf(0, 1, PER_KEY, PER_KEY, PER_KEY, 3),
                    oneOf(0, 0, 300),
                    oneOf(0, 500, 3_600_000),
                    Map.of(),
                    oneOf(List.of(Balance.values())),
                    percent(50) ? tenants() : null),
            capacities,
            maxParkedKeys,
            new RetryModel(retry, deliveryLimit),
            keys,
            counts);
    private Set<String> lenders = new HashSet<>();
    private final BucketLog log = new BucketLog();
    private final RecordingTarget target = new RecordingTarget(this::deadLetter);
    private final List<QueueEntry> deadLetters = new ArrayList<>();

    /** The positions of dead messages whose bodies are being loaded, and of those that wait behind them. */
    private final Set<Long> deadWithoutBody = new HashSet<>();

    /** The consumers that got a message in the current call, by bucket. */
    private final Map<Integer, QueueConsumer> receivers = new HashMap<>();

    private final Map<QueueConsumer, Integer> failuresInARow = new HashMap<>();
    private boolean mayHaveFailingMember;

    /**
     * The log's record of the last acknowledged message. It is kept so that a simulated crash can undo the
     * acknowledgement.
     */
    private LogListener.Stored lastAcknowledged;

    private Item lastAcknowledgedItem;

    /** The log's newest record of tenants before that acknowledgement. A crash that keeps a later one keeps both. */
    private long tenantRecordBeforeAcknowledgement;

    private MessageQueue queue;
    private Assignment assignment = Assignment.empty(model.settings.buckets());
    private long now = QueueUnderTest.START;
    private long keepBytes = oneOf(0, 400, 4_000, 16_000, Integer.MAX_VALUE);
    private boolean hasMemory = true;
    private int lastToken;
    private int nextId;

    /**
     * Adds the message being published to the model. That is deferred because a log record of deduplication ids may
     * take a position first, so the message's position is not known in advance.
     */
    private Runnable arriving = () -> {};

    /**
     * The deliveries that the queue has made during a get, before it has returned the fetched message; null outside a get.
     */
    private List<Runnable> duringGet;

    ElasticStory(long seed) {
        super(seed);
        log.onDeath = entry -> {
            if (!entry.hasBody() && deadWithoutBody.add(entry.position())) {
                counts.add("deaths without a body");
                died(entry);
            }
        };
        queue = new MessageQueue("q", rules.elastic(model.settings).settings(), this, log, now);
    }

    private int oneOf(int... values) {
        return values[random.nextInt(values.length)];
    }

    private <T> T oneOf(List<T> values) {
        return values.get(random.nextInt(values.size()));
    }

    /** Tenants that are named by the first word of the key. One of them has a weight and may have a limit. */
    private TenantSettings tenants() {
        DeliveryLimits limits = new DeliveryLimits(null, oneOf(1, 3, DeliveryLimits.UNLIMITED));
        TenantRules own = new TenantRules(oneOf(1, 5), limits, DeliveryLimits.UNLIMITED, TenantRules.NOT_PAUSED);
        return new TenantSettings(
                null, 1, TenantRules.DEFAULT, Map.of(NumberedKeys.tenantName(random.nextInt(2)), own));
    }

    private boolean percent(int chance) {
        return random.nextInt(100) < chance;
    }

    @Override
    protected String describe() {
        return queue.settings() + ", " + capacities + ", " + keys + ", keeps " + keepBytes + " bytes";
    }

    @Override
    protected void run() {
        for (int step = 0; step < STEPS; step++) {
            step(random.nextInt(100));
            if (percent(6)) {
                operate(oneOf(List.of(KeyOperations.Action.values())), anyKey());
            }
            if (percent(1)) {
                crashLoop();
            }
            if (step % 200 == 100) {
                burstAndRelease();
            }
            if (step == STEPS / 2 && movesBuckets()) {
                surge();
            }
        }
        drain();
    }

    private boolean movesBuckets() {
        return model.settings.balance() == Balance.LOAD || model.settings.balance() == Balance.AUTO;
    }

    /** Gives one member much of the traffic, and lets enough time pass, for the balancer to act. */
    private void surge() {
        if (model.settings.balance() == Balance.LOAD) {
            List.copyOf(model.consumers).forEach(this::leave);
            IntStream.range(0, 3).forEach(member -> joinAnonymous(1));
        }
        Assignment owners = assignment;
        String busiest = owners.ownerOf(model.bucketOf(0));
        for (int message = 1; message <= 300; message++) {
            publish(
                    percent(50)
                            ? anyKey()
                            : anyKey(key -> Objects.equals(busiest, owners.ownerOf(model.bucketOf(key)))));
            settle();
            answerLoad();
            passTime(50);
        }
    }

    /** Returns many deliveries at once into a backlog of many keys. Some may be those of a new consumer that takes many. */
    private void burstAndRelease() {
        if (random.nextBoolean() && model.consumers.size() < MAX_CONSUMERS) {
            joinAnonymous(100);
        }
        burst();
        settle(Settlement.RELEASE, heldBy(one -> true));
    }

    /** Publishes to many keys, several of them in one bucket, while no consumer settles anything. */
    private void burst() {
        int crowded = IntStream.range(0, keys.count())
                .boxed()
                .max(Comparator.comparingLong(key -> IntStream.range(0, keys.count())
                        .filter(other -> model.shareBucket(key, other))
                        .count()))
                .orElseThrow();
        for (int message = 0; message < 20; message++) {
            publish(percent(30) ? anyKey(key -> model.shareBucket(crowded, key)) : random.nextInt(keys.count()));
        }
        IntStream.range(0, 5).forEach(load -> answerLoad());
    }

    private void step(int choice) {
        if (choice < 26) {
            publish(anyKey());
        } else if (choice < 48) {
            settle();
        } else if (choice < 60) {
            answerLoad();
        } else if (choice < 70 && model.consumers.size() < MAX_CONSUMERS) {
            join();
        } else if (choice < 79) {
            leave();
        } else if (choice < 82) {
            changeSettings();
        } else if (choice < 83) {
            restartMembers();
        } else if (choice < 88) {
            giveCapacity();
        } else if (choice < 91) {
            get();
        } else if (choice < 96) {
            passTime(random.nextInt(percent(5) ? 10_000 : 200));
        } else if (choice < 98) {
            changeMemory();
        } else if (choice < 99) {
            changeLeader();
        } else if (percent(20)) {
            purge();
        }
    }

    // The callbacks through which the queue reports to the test.

    @Override
    public void deliver(QueueConsumer consumer, Delivery delivery) {
        boolean isTrial = consumer.isHeldBack();
        List<StuckKey> parked = parkedKeys();
        if (duringGet == null) {
            checkDelivery(consumer, delivery, isTrial, parked);
        } else {
            duringGet.add(() -> checkDelivery(consumer, delivery, isTrial, parked));
        }
    }

    private void checkDelivery(QueueConsumer consumer, Delivery delivery, boolean isTrial, List<StuckKey> parked) {
        noteWaitingDeaths();
        arrive();
        trace("  " + consumer.tag() + " gets " + delivery.position() + " of bucket " + delivery.bucket());
        model.retries.observe(parked, model::maxSetAsideMillis, now);
        model.delivered(consumer, delivery, isTrial, now);
        receivers.put(delivery.bucket(), consumer);
        counts.add("deliveries of tenants after a change of leader", model.knowsAllBuckets() ? 0 : 1);
        counts.add("deliveries by " + model.settings.balance().text());
    }

    @Override
    public Route route(QueueEntry entry) {
        return target.route(entry);
    }

    private void deadLetter(QueueEntry entry) {
        require(entry.hasBody(), "a dead letter without its body", entry.position());
        if (!deadWithoutBody.remove(entry.position())) {
            died(entry);
        }
        deadLetters.add(entry);
    }

    /**
     * Tells the model of messages that have died, but whose dead letters wait behind one whose body is being loaded.
     * The test would otherwise miss those that the log does not store, because it learns of such deaths through the
     * log.
     */
    private void noteWaitingDeaths() {
        if (!deadWithoutBody.isEmpty()) {
            for (QueueEntry entry : queue.statistics().heldEntries()) {
                if (entry.death() != null && !deadLetters.contains(entry) && deadWithoutBody.add(entry.position())) {
                    died(entry);
                }
            }
        }
    }

    private void died(QueueEntry entry) {
        arrive();
        DeathReason reason = entry.death();
        long position = entry.position();
        trace("  " + position + " dies: " + reason);
        boolean isExcess = position == model.oldest() && model.readyCount() > maxLength;
        Item item = model.removeReady(position);
        require(item != null, "a message died that was not ready", position);
        require(reason != DeathReason.EXPIRED || item.expiresAtMillis <= now, "expired early", position);
        require(reason != DeathReason.MAXLEN || isExcess, "dropped without need", position);
        require(
                reason != DeathReason.DELIVERY_LIMIT || model.retries.mustDie(item),
                "below the delivery limit",
                position);
        counts.add(reason.text());
    }

    @Override
    public boolean reserve(long bytes, long outstandingBytes) {
        return hasMemory || outstandingBytes == 0;
    }

    @Override
    public Capacities capacities() {
        return capacities;
    }

    @Override
    public boolean hasKeyMemory() {
        return queue.keys().figures().parkedKeys() < maxParkedKeys;
    }

    @Override
    public long keepBytes() {
        return keepBytes;
    }

    @Override
    public void cancelled(QueueConsumer consumer) {
        throw new AssertionError("the queue is not deleted");
    }

    @Override
    public void unused(UnusedReason reason) {
        throw new AssertionError("the queue does not expire");
    }

    @Override
    public void wantsCredit(QueueConsumer consumer) {
        // The test grants credit at random, and not on request.
    }

    @Override
    public void creditReturned(QueueConsumer consumer, int count) {
        counts.add("drains");
    }

    /** Does what the broker does after each call to a queue, and checks the invariants that hold between calls. */
    private void afterCall(String step) {
        trace(step);
        confirmDeadLetters();
        queue.pageOut(keepBytes);
        queue.deliveryMemory().setReleasesBodies(keepBytes <= 4_000);
        // If the oldest message is paged out, the queue must load it to see whether it has expired, so its timer may be
        // due at once. That tick may set more keys aside than the queue keeps unpacked, and a second one packs them.
        for (int ticks = 0; ticks < 2 && queue.nextDeadline() <= now; ticks++) {
            checkReceivers(snapshot().assignment());
            observeKeys();
            tick();
            confirmDeadLetters();
        }
        ElasticSnapshot snapshot = snapshot();
        Assignment before = assignment;
        assignment = snapshot.assignment();
        boolean byLoad = movesBuckets();
        model.checkMembers(before.withoutOverrides(), byLoad ? assignment.withoutOverrides() : assignment, now);
        if (byLoad && assignment.members().equals(before.members())) {
            counts.add(
                    "moves by " + model.settings.balance().text(),
                    assignment.forEachMove(before, (bucket, from, to) -> {}));
        }
        checkReceivers(assignment);
        require(queue.ready() == model.readyCount(), "8: wrong number of ready messages", queue.ready());
        observeKeys();
        counts.add("suspects set aside", model.retries.keysSetAside());
        model.trials.checkHeldBack(model.consumers, model.ready());
        model.checkParked(queue.keys().figures(), now);
        require(queue.nextDeadline() > now, "a deadline has passed", queue.nextDeadline());
        if (log.answers.isEmpty() && hasMemory) {
            model.checkBusy(assignment, queue.keys().figures().parkedMessages(), now);
            require(queue.ready() <= maxLength, "over the length limit", queue.ready());
        }
        if (!assignment.equals(before) && model.knowsAllBuckets() && !model.capacities.mayHaveUnsorted()) {
            model.checkSnapshot(snapshot);
            counts.add("hand-overs that wait", snapshot.figures().bucketsWaiting());
        }
    }

    private void observeKeys() {
        model.retries.observe(parkedKeys(), model::maxSetAsideMillis, now);
    }

    private List<StuckKey> parkedKeys() {
        return Stream.of(KeyOperations.Action.RETRY, KeyOperations.Action.RESUME)
                .flatMap(action -> queue.keys().affected(action, 0, keys.count(), now).oldestFirst().stream())
                .toList();
    }

    private void checkReceivers(Assignment owners) {
        lenders.addAll(model.lenders());
        Map<String, QueueConsumer> active = model.activeConsumers();
        receivers.forEach((bucket, consumer) -> require(
                active.containsValue(consumer)
                        && (model.owns(owners, consumer, bucket) || lenders.contains(owners.ownerOf(bucket))),
                "delivered to another than the owner",
                bucket));
        receivers.clear();
        lenders = model.lenders();
        counts.add("members that lend", lenders.size());
    }

    private void confirmDeadLetters() {
        while (!deadWithoutBody.isEmpty()) {
            LogListener.Loaded dead = log.answers.stream()
                    .filter(answer -> answer.ticket() == PagedSequence.DEAD)
                    .findFirst()
                    .orElseThrow();
            log.answers.remove(dead);
            queue.loaded(dead, now);
        }
        while (!deadLetters.isEmpty()) {
            target.confirm(deadLetters.remove(0), now);
        }
    }

    private void tick() {
        counts.add("due retries", model.retries.release(now) ? 1 : 0);
        model.trials.advance(now);
        queue.tick(now);
    }

    private ElasticSnapshot snapshot() {
        return queue.statistics().snapshot(now);
    }

    // Messages.

    private int anyKey() {
        return random.nextInt(percent(30) ? 1 : keys.count());
    }

    /** One of the keys that pass a test. At least one must. */
    private int anyKey(IntPredicate isWanted) {
        return oneOf(IntStream.range(0, keys.count()).filter(isWanted).toArray());
    }

    private void publish(int key) {
        Letter letter = Letter.of("x".repeat(1 + random.nextInt(20) * 20))
                .key(keys.nameOf(key))
                .priority(random.nextInt(10));
        long expiry = percent(expiringPercent) ? now + 1 + random.nextInt(400) : NEVER;
        letter = expiry == NEVER ? letter : letter.expiration(Long.toString(expiry - now));
        int number = nextId > 0 && percent(20) ? nextId - 1 - random.nextInt(Math.min(nextId, 30)) : nextId++;
        boolean isPersistent = isQuorum || percent(70);
        // A worker's copy states the id of its delivery, but the model knows it by a number of its own.
        Delivery copied = deduplicates && number % 4 == 0 && !model.unsettled.isEmpty()
                ? model.unsettled.get(number % model.unsettled.size()).delivery()
                : null;
        String mark =
                copied == null ? null : CopyMark.of(copied, 1, rules.settings().deduplication());
        int id = mark == null ? number : copies.computeIfAbsent(mark, unknown -> -1 - copies.size());
        boolean isDuplicate = deduplicates && resends.isDuplicate(id, isPersistent);
        long next = queue.nextPosition();
        if (!isDuplicate) {
            arriving = () -> {
                Item item = new Item(
                        key, Math.max(Math.max(next, log.highestTenantRecord + 1), log.highestMessage), expiry);
                model.addReady(item);
                model.capacities.published(item, counts);
                resends.accepted(id, item.position, isPersistent);
                trace("  " + item.position + " enters bucket " + model.bucketOf(item));
            };
        }
        Message message = (isPersistent ? letter.persistent() : letter)
                .id(mark == null ? "id" + id : copied.message().header().messageId())
                .message();
        queue.publish(mark == null ? message : message.with(message.header().with(CopyMark.HEADER, mark)), null, now);
        arrive();
        require(isDuplicate == (queue.nextPosition() == next), "10: wrong verdict on id", id);
        counts.add("duplicates", isDuplicate ? 1 : 0);
        counts.add(isDuplicate ? "repeated copies" : "copies", mark == null ? 0 : 1);
        afterCall("published id " + id);
    }

    private void arrive() {
        arriving.run();
        arriving = () -> {};
    }

    private void settle() {
        if (model.unsettled.isEmpty()) {
            return;
        }
        Unsettled chosen = oneOf(model.unsettled);
        Settlement how = percent(70) ? Settlement.ACK : oneOf(SETTLEMENTS);
        settle(
                how,
                how != Settlement.ACK && percent(30)
                        ? heldBy(one -> one.consumer() == chosen.consumer())
                        : List.of(chosen));
    }

    private List<Unsettled> heldBy(Predicate<Unsettled> which) {
        return model.unsettled.stream().filter(which).toList();
    }

    /**
     * Settles deliveries in the model and the queue. Only one is rejected at a time, because the queue makes new
     * deliveries after each rejection, which the model could not follow. After several requeues, it makes them only at
     * the end.
     */
    private void settle(Settlement said, List<Unsettled> settled) {
        boolean isRetried = said == Settlement.REJECT && onReject == OnReject.RETRY && retry.delays(true);
        Settlement how = isRetried ? Settlement.REQUEUE : said;
        counts.add("retried rejects", isRetried ? 1 : 0);
        List<Unsettled> some = switch (how) {
            case REJECT -> settled.subList(0, 1);
            case DEPARTURE ->
                settled.stream().filter(model.trials::predictsDeparture).toList();
            default -> settled;
        };
        if (how == Settlement.ACK && !some.get(0).holdsBucketOnly()) {
            lastAcknowledgedItem = some.get(0).item();
            lastAcknowledged = log.kept.get(lastAcknowledgedItem.position);
            tenantRecordBeforeAcknowledgement = log.highestTenantRecord;
        }
        some.stream().filter(one -> !one.holdsBucketOnly()).forEach(one -> countFailures(one.consumer(), how));
        long rejectedBefore = counts.of(DeathReason.REJECTED.text());
        queue.settle(said, settleInModel(how, some), now);
        afterCall(said + " of " + some.stream().map(one -> one.item().position).toList());
        require(
                how == Settlement.REJECT || counts.of(DeathReason.REJECTED.text()) == rejectedBefore,
                "a message that must be retried has died as rejected",
                said);
    }

    private void countFailures(QueueConsumer consumer, Settlement how) {
        if (how == Settlement.ACK) {
            failuresInARow.remove(consumer);
        } else if (how == Settlement.NACK || how == Settlement.REQUEUE || how == Settlement.TIMEOUT) {
            mayHaveFailingMember |= failuresInARow.merge(consumer, 1, Integer::sum) >= 5;
        }
    }

    private List<Delivery> settleInModel(Settlement how, List<Unsettled> settled) {
        if (how == Settlement.DEPARTURE) {
            model.headStarts.departed(settled.stream()
                    .filter(one -> !one.holdsBucketOnly())
                    .map(one -> keys.tenantOf(one.item().key))
                    .toList());
        }
        settled.forEach(one -> model.settled(one, how, settled.size() == 1, now));
        return settled.stream().map(Unsettled::delivery).toList();
    }

    private void get() {
        if (!queue.awaitsLoad(true, now)) {
            fetch();
        }
        afterCall("get");
    }

    /** The model learns of the fetched message first, and then of the deliveries that it has made possible. */
    private void fetch() {
        List<Runnable> deliveries = new ArrayList<>();
        duringGet = deliveries;
        Delivery fetched = queue.get(false, now);
        duringGet = null;
        if (fetched != null) {
            trace("  a get returns " + fetched.position());
            model.fetched(fetched);
            counts.add(model.hasTenants() ? "gets with tenants" : "gets");
        } else if (hasMemory && log.answers.isEmpty()) {
            model.fetchedNothing();
        }
        deliveries.forEach(Runnable::run);
    }

    private void purge() {
        List<Item> ready = model.ready();
        ready.forEach(item -> model.removeReady(item.position));
        require(queue.purge() == ready.size(), "purged another number", ready.size());
        afterCall("purged");
    }

    private void answerLoad() {
        if (!log.answers.isEmpty()) {
            LogListener.Loaded answer = log.answers.remove();
            queue.loaded(answer, now);
            counts.add("loads at the limit", answer.messages().size() >= capacities.loadMessages() ? 1 : 0);
            counts.add("loads");
            afterCall("loaded");
        }
    }

    private void passTime(long millis) {
        long end = now + millis;
        while (queue.nextDeadline() <= end) {
            now = queue.nextDeadline();
            tick();
            afterCall("ticked at " + now);
        }
        now = end;
        model.trials.advance(now);
        if (log.answers.isEmpty() && hasMemory && model.readyCount() > 0) {
            long oldest = model.oldest();
            require(
                    model.ready().stream().noneMatch(item -> item.position == oldest && item.expiresAtMillis <= now),
                    "has not expired",
                    oldest);
        }
    }

    private void changeMemory() {
        keepBytes = oneOf(0, 400, 4_000, 40_000, Integer.MAX_VALUE);
        hasMemory = percent(80);
        log.maxMessages = oneOf(1, 3, Integer.MAX_VALUE);
        tick();
        afterCall("memory " + hasMemory + ", keeps " + keepBytes);
    }

    // Operators. The model is updated first, because the queue delivers during the call.

    private void operate(KeyOperations.Action action, int key) {
        byte[] name = keys.nameOf(key).getBytes(UTF_8);
        KeyControl control = queue.keys();
        List<Outcome> both = switch (action) {
            case RETRY -> List.of(model.retries.retry(key), control.retry(name, now));
            case PAUSE -> List.of(model.retries.pause(key, maxParkedKeys), control.pause(name, now));
            case RESUME -> List.of(model.retries.resume(key), control.resume(name, now));
            case SKIP ->
                List.of(model.first(key) == null ? Outcome.NO_MESSAGE : Outcome.DONE, skip(name, model.first(key)));
        };
        require(both.get(0) == both.get(1), "wrong outcome of " + action, both);
        counts.add(action + " " + both.get(0));
        afterCall(action + " of key " + key);
    }

    private Outcome skip(byte[] key, Item first) {
        List<KeyControl.Found> found = new ArrayList<>();
        queue.keys().find(key, first == null ? KeyOperations.ANY_POSITION : first.position, found::add);
        settleInModel(Settlement.REJECT, heldBy(one -> one.item() == first));
        return queue.keys().skip(found.get(0), now);
    }

    // Members.

    private QueueConsumer consumer(String id, int weight, int priority) {
        MemberOptions options = new MemberOptions(id, weight, ++lastToken, false, percent(20) ? oneOf(1, 2, 4) : 0);
        return new QueueConsumer(
                this,
                new Subscription(
                        "c" + lastToken, percent(10), false, oneOf(0, 1, 2, 5), percent(20), priority, options));
    }

    private void join() {
        QueueConsumer consumer = consumer(
                percent(namedPercent) ? "m" + random.nextInt(NAMES) : null, oneOf(1, 1, 2, 5, 100), oneOf(0, 0, 1));
        boolean isPreviewed =
                consumer.options().id() == null && consumer.options().weight() == 1;
        Assignment preview =
                isPreviewed ? snapshot().preview(1, List.of(), Map.of()).after() : null;
        join(consumer);
        if (isPreviewed) {
            requireOwners(preview, idOf(consumer), "7: the join differs from its preview");
        }
    }

    private void join(QueueConsumer consumer) {
        if (model.consumers.isEmpty()) {
            model.headStarts.firstConsumerAdded(now);
        }
        model.consumers.add(consumer);
        queue.add(consumer, now);
        counts.add(MEMBERSHIP);
        afterCall(consumer.tag() + " joined as " + consumer.options());
    }

    private void joinAnonymous(int weight) {
        MemberOptions options = new MemberOptions(null, weight, ++lastToken);
        join(new QueueConsumer(this, new Subscription("c" + lastToken, false, false, 10, false, 0, options)));
    }

    private void leave() {
        if (model.consumers.isEmpty()) {
            return;
        }
        QueueConsumer consumer = oneOf(model.consumers);
        boolean movesNow = isAlone(consumer) && (consumer.options().id() == null || model.settings.graceMillis() == 0);
        Assignment preview = movesNow
                ? snapshot().preview(0, List.of(idOf(consumer)), Map.of()).after()
                : null;
        leave(consumer);
        if (movesNow) {
            requireOwners(preview, null, "7: the leave differs from its preview");
        }
    }

    private boolean isAlone(QueueConsumer consumer) {
        return model.consumers.stream()
                .noneMatch(other -> other != consumer && idOf(other).equals(idOf(consumer)));
    }

    /** A consumer cancels, or its channel closes, perhaps with deliveries still in flight. */
    private void leave(QueueConsumer consumer) {
        model.consumers.remove(consumer);
        if (random.nextBoolean()) {
            queue.remove(consumer, now);
        } else {
            List<Unsettled> returned =
                    heldBy(one -> one.consumer() == consumer && model.trials.predictsDeparture(one) && percent(90));
            queue.remove(List.of(consumer), settleInModel(Settlement.DEPARTURE, returned), now);
        }
        counts.add(MEMBERSHIP);
        afterCall(consumer.tag() + " left");
    }

    /** Consumers hand back all their deliveries as they do when they go away, several times in a row. */
    private void crashLoop() {
        for (int left = 2 + random.nextInt(6); left > 0 && !model.consumers.isEmpty(); left--) {
            QueueConsumer consumer = oneOf(model.consumers);
            for (int times = oneOf(1, 2, 2); times > 0; times--) {
                settle(Settlement.DEPARTURE, heldBy(one -> one.consumer() == consumer));
                answerLoad();
            }
            if (percent(10)) {
                stall();
            }
        }
    }

    /** Lets time pass while no consumer settles anything, until nothing waits for a trial. */
    private void stall() {
        long end = now + model.trials.longestWaitMillis();
        while (model.retries.keysSetAside() > 0 || model.consumers.stream().anyMatch(QueueConsumer::isHeldBack)) {
            require(now <= end + RetryModel.SET_ASIDE_MILLIS, "11: a wait for a trial does not end", model.consumers);
            passTime(RetryModel.SET_ASIDE_MILLIS);
        }
    }

    /**
     * Checks that each bucket has the expected owner.
     *
     * @param newcomer the id of the member that a preview calls {@code amq.new-1}
     */
    private void requireOwners(Assignment expected, String newcomer, String rule) {
        // With x-balance=auto, any call may move buckets, and a stalled member gets none. A failing member
        // has the same effects, also with x-balance=load.
        boolean mayDiffer = model.settings.balance() == Balance.AUTO || (movesBuckets() && mayHaveFailingMember);
        Assignment wanted = mayDiffer ? expected.withoutOverrides() : expected;
        Assignment actual = mayDiffer ? assignment.withoutOverrides() : assignment;
        for (int bucket = 0; bucket < wanted.bucketCount(); bucket++) {
            String owner = wanted.ownerOf(bucket);
            require(Objects.equals("amq.new-1".equals(owner) ? newcomer : owner, actual.ownerOf(bucket)), rule, bucket);
        }
        counts.add(rule.startsWith("7") ? "previews" : "tables compared");
    }

    /** A rolling restart: named members leave and return in any order. */
    private void restartMembers() {
        if (!ElasticModel.remembersNone(assignment) || model.settings.ttlMillis() == 0) {
            return;
        }
        Assignment before = assignment;
        List<QueueConsumer> toLeave = new ArrayList<>(model.consumers.stream()
                .filter(consumer -> consumer.options().id() != null && isAlone(consumer))
                .toList());
        List<QueueConsumer> toReturn = new ArrayList<>();
        while (!toLeave.isEmpty() || !toReturn.isEmpty()) {
            if (toReturn.isEmpty() || (!toLeave.isEmpty() && random.nextBoolean())) {
                QueueConsumer leaving = toLeave.remove(random.nextInt(toLeave.size()));
                leave(leaving);
                toReturn.add(leaving);
            } else {
                MemberOptions options =
                        toReturn.remove(random.nextInt(toReturn.size())).options();
                join(consumer(options.id(), options.weight(), 0));
            }
        }
        requireOwners(before, null, "6: a rolling restart has moved keys");
    }

    private void changeSettings() {
        ElasticSettings old = model.settings;
        Map<String, Integer> set = Map.of("m" + random.nextInt(NAMES), oneOf(1, 3, 10_000));
        Map<String, Integer> weights = new HashMap<>(old.operatorWeights());
        boolean isPreviewed = percent(80);
        if (isPreviewed) {
            weights.putAll(set);
        } else {
            weights.clear();
        }
        Balance balance = !isPreviewed && percent(30) ? oneOf(List.of(Balance.values())) : old.balance();
        int prefetch = percent(3) ? oneOf(0, 1, 2, PER_KEY) : old.bucketPrefetch();
        TenantSettings tenants = old.tenants() != null && percent(30) ? tenants() : old.tenants();
        Assignment preview = snapshot().preview(0, List.of(), set).after();
        model.settings = new ElasticSettings(
                old.buckets(), null, null, prefetch, old.graceMillis(), old.ttlMillis(), weights, balance, tenants);
        model.promisesOrder &= model.settings.hasOneDeliveryPerKey();
        queue.update(rules.elastic(model.settings).settings(), now);
        counts.add(MEMBERSHIP);
        afterCall("settings " + model.settings);
        if (isPreviewed) {
            requireOwners(preview, null, "7: new weights differ from their preview");
        }
    }

    private void giveCapacity() {
        if (!model.consumers.isEmpty()) {
            QueueConsumer consumer = oneOf(model.consumers);
            if (consumer.needsCredit()) {
                queue.credit(consumer, 1 + random.nextInt(5), percent(20), now);
            }
            queue.written(consumer, QueuePort.WINDOW_BYTES - consumer.windowBytes(), now);
            afterCall("capacity for " + consumer.tag());
        }
    }

    // Leaders.

    /**
     * Replaces the leader by a leader transfer or a crash. A transfer keeps everything. A crash loses transient
     * messages, the log's last entries, an acknowledgement and some consumers.
     */
    private void changeLeader() {
        boolean isMove = random.nextBoolean();
        Assignment before = assignment;
        long seen = Long.MAX_VALUE;
        if (isMove) {
            queue.logEverything(true);
            seen = queue.noteSeen();
        } else {
            crash();
        }
        long nextPosition = queue.nextPosition();
        queue.abandon();
        log.answers.clear();
        lastAcknowledged = null;
        model.hasRestarted = true;
        model.restartGracePeriods();
        model.retries.restart();
        model.trials.restart();
        counts.add("pauses across leaders", IntStream.range(0, keys.count()).anyMatch(model.retries::isPaused) ? 1 : 0);
        assignment = log.table == null ? Assignment.empty(before.bucketCount()) : Assignment.decode(log.table);
        queue = new MessageQueue("q", queue.settings(), this, log, now);
        queue.update(queue.settings(), now);
        queue.recover(log.recovered(seen), now, () -> {});
        queue.publishFrom(nextPosition);
        resume(isMove ? 100 : oneOf(0, 70, 100));
        tick();
        counts.add(isMove ? "moves" : "crashes");
        afterCall(isMove ? "moved" : "crashed");
        if (isMove) {
            requireOwners(before, null, "a move has reassigned buckets");
        }
    }

    private void crash() {
        model.promisesOrder = false;
        log.kept.values().removeIf(stored -> !stored.persistent());
        log.states.values().removeIf(stored -> !stored.persistent());
        long firstLost =
                Math.max(queue.nextPosition() - random.nextInt(4), log.states.isEmpty() ? 0 : log.states.lastKey() + 1);
        log.kept.tailMap(firstLost).clear();
        resends.crashed(firstLost);
        model.ready().stream()
                .filter(item -> !log.kept.containsKey(item.position))
                .forEach(item -> model.removeReady(item.position));
        if (lastAcknowledged != null && log.highestTenantRecord == tenantRecordBeforeAcknowledgement) {
            log.kept.put(lastAcknowledged.position(), lastAcknowledged);
            model.addReady(lastAcknowledgedItem);
        }
    }

    /** The surviving consumers claim what they hold, and join again. */
    private void resume(int survivingPercent) {
        Map<QueueConsumer, QueueConsumer> successors = new HashMap<>();
        model.consumers.removeIf(consumer -> !percent(survivingPercent));
        model.consumers.replaceAll(old -> successors.computeIfAbsent(
                old,
                unused -> new QueueConsumer(
                        this,
                        new Subscription(
                                old.tag(),
                                old.noAck(),
                                false,
                                old.prefetch(),
                                old.needsCredit(),
                                old.priority(),
                                old.options()))));
        List<Unsettled> held = List.copyOf(model.unsettled);
        model.unsettled.clear();
        for (Unsettled one : held) {
            Item item = one.item();
            LogListener.Stored stored = log.kept.get(item.position);
            QueueConsumer consumer = successors.get(one.consumer());
            if (consumer != null || percent(survivingPercent)) {
                int bucket = model.bucketOf(item);
                int attempt = stored == null
                        ? queue.claims().holdBucket(new Resumption.Claim(1, item.position, 0, bucket), consumer)
                        : queue.claims().claim(stored, consumer);
                require(Resumed.isGranted(attempt), "a claim was refused", item.position);
                model.hold(new Unsettled(
                        item, new Delivery(one.delivery().message(), item.position, attempt, 0, 0, bucket), consumer));
                counts.add(stored == null ? "claims without a message" : "claims");
            } else if (stored != null) {
                model.addReady(item);
            }
        }
        model.consumers.forEach(consumer -> queue.join(consumer, now));
    }

    /** Empties the queue with a consumer that acknowledges, and checks that nothing is left in memory or in the log. */
    private void drain() {
        hasMemory = true;
        tick();
        afterCall("memory is back");
        List.copyOf(model.consumers).forEach(this::leave);
        burst();
        join(new QueueConsumer(
                this,
                new Subscription("last", false, false, 10, false, 0, MemberOptions.DEFAULT.withToken(++lastToken))));
        IntStream.range(0, keys.count()).forEach(key -> operate(KeyOperations.Action.RESUME, key));
        passTime(model.settings.graceMillis() + MAX_DELAY_MILLIS);
        for (int left = 10 * STEPS;
                model.readyCount() > 0 || !model.unsettled.isEmpty() || !log.answers.isEmpty();
                left--) {
            require(left > 0, "8: the queue does not empty", model.readyCount());
            answerLoad();
            giveCapacity();
            if (!model.unsettled.isEmpty()) {
                settle(Settlement.ACK, List.of(model.unsettled.get(0)));
            } else if (log.answers.isEmpty() && mayAwaitTimer()) {
                passTime(RetryModel.SET_ASIDE_MILLIS);
            }
        }
        require(
                queue.keys().figures().stuckKeys() == 0,
                "keys are still stuck",
                queue.keys().figures());
        require(log.kept.isEmpty(), "the log keeps messages", log.kept.keySet());
        queue.pageOut(0); // Idle tenants count until memory is short.
        require(
                queue.statistics().footprint() == 0,
                "memory is still counted",
                queue.statistics().footprint());
        require(queue.figures().persistent() == 0, "persistent messages are still counted", queue.figures());
    }

    private boolean mayAwaitTimer() {
        return model.retries.keysSetAside() > 0 || model.trials.mayTryTenant() || model.headStarts.mayAnyWait(now);
    }
}
