package io.jumpmq.damage;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.testing.DirectoryTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * An undamaged data directory as a broker process left it, and its contents.
 *
 * @param directory the directory itself; brokers open only copies of it
 * @param whole what a broker serves from it
 * @param states the topologies that a broker may serve, the oldest first. They differ only in changes that no client
 *     has seen confirmed; the last is that of {@code whole}
 * @param owed the messages that had been confirmed when the process ended
 * @param log the records of its messages
 */
record Base(
        Path directory, ServedContents whole, List<RequestLedger.State> states, Set<String> owed, LoggedRecords log) {
    private static final long MEMORY = 64 << 20;
    private static final int TRIES = 100;
    private static final int MAX_PUBLISHED = 1500;

    /** Runs several broker processes in turn on the same directory, and saves a copy of it after each. */
    static List<Base> make(Path folder, int count, SplittableRandom random) throws Exception {
        List<Base> bases = new ArrayList<>();
        Path living = folder.resolve("living");
        RequestLedger.State state = new RequestLedger.State(Set.of(), Map.of());
        Set<String> there = Set.of();
        for (int i = 0; i < count; i++) {
            boolean inOrder = i % 4 == 3;
            boolean shortOfMemory = i % 3 == 1;
            String[] settings = shortOfMemory ? new String[] {"vm_memory_high_watermark.absolute=2MiB"} : new String[0];
            RequestLedger ledger;
            Set<String> owed;
            List<String> faults;
            try (ServedBroker broker = ServedBroker.process(living, settings)) {
                if (i == 0) {
                    DamageWorkload.declare(broker);
                    state = stateOf(ServedContents.of(broker));
                }
                ledger = new RequestLedger(state, there);
                DamageWorkload workload = new DamageWorkload(
                        broker,
                        ledger,
                        random.split(),
                        "m" + i + "-",
                        100 + random.nextInt(500),
                        shortOfMemory ? 10 : 100);
                try (workload) {
                    workload.start();
                    workload.awaitPublished(random.nextInt(MAX_PUBLISHED));
                    if (inOrder) {
                        workload.settle();
                        owed = ledger.owed();
                        broker.stop();
                    } else {
                        owed = ledger.owed();
                        broker.kill();
                    }
                }
                owed.removeAll(ledger.settled()); // These were acknowledged while the process was ending.
                faults = workload.faults();
            }
            assertThat(faults).as("what clients of an undamaged broker met").isEmpty();
            Path directory = folder.resolve("base-" + i);
            copy(living, directory);
            Base base = of(directory, ledger, owed, inOrder);
            bases.add(base);
            state = base.states().get(base.states().size() - 1);
            there = base.whole().messages();
        }
        return bases;
    }

    private static RequestLedger.State stateOf(ServedContents contents) throws IOException {
        return new RequestLedger.State(DamageWorkload.topology(contents.topology()), contents.rings());
    }

    private static Base of(Path directory, RequestLedger ledger, Set<String> owed, boolean inOrder) throws Exception {
        Path copy = directory.resolveSibling(directory.getFileName() + "-whole");
        copy(directory, copy);
        ServedContents whole;
        try (ServedBroker broker = ServedBroker.embedded(copy, MEMORY)) {
            whole = ServedContents.of(broker);
        } finally {
            DirectoryTrees.delete(copy);
        }
        String what = directory.getFileName() + ", which nobody has damaged";
        assertThat(whole.faults()).as(what).isEmpty();
        assertThat(whole.setAside()).as("set aside of " + what).isEmpty();
        assertThat(whole.messages()).as("messages of " + what).containsAll(owed);
        assertThat(whole.messages()).as("messages of " + what).allMatch(name -> ledger.find(name) != null);
        if (inOrder) {
            assertThat(whole.messages()).as("messages after a stop in order").isEqualTo(owed);
        }
        RequestLedger.State found = stateOf(whole);
        List<RequestLedger.State> possible = ledger.possible();
        int index = possible.size() - 1;
        while (index >= 0 && !isSame(possible.get(index), found)) {
            index--;
        }
        assertThat(index).as("%s: %s is none of %s", what, found, possible).isNotNegative();
        List<RequestLedger.State> states = new ArrayList<>(possible.subList(0, index));
        states.add(found);
        LoggedRecords log = LoggedRecords.of(directory);
        Set<String> read = new TreeSet<>();
        log.liveBefore(Long.MAX_VALUE).values().forEach(live -> read.add(live.name()));
        assertThat(read).as("messages by the documented format, in " + what).isEqualTo(whole.messages());
        return new Base(directory, whole, states, owed, log);
    }

    /** Whether a state matches the expected one. Only the ring digests that a client had asked for are compared. */
    static boolean isSame(RequestLedger.State expected, RequestLedger.State found) {
        return expected.topology().equals(found.topology())
                && expected.rings().entrySet().stream()
                        .allMatch(ring -> ring.getValue().equals(found.rings().get(ring.getKey())));
    }

    /** Whether the topology in these contents includes every change that the broker had confirmed to a client. */
    boolean allows(ServedContents contents) throws IOException {
        RequestLedger.State found = stateOf(contents);
        return states.stream().anyMatch(state -> isSame(state, found));
    }

    /** A queue's messages in the order of their positions in the log. A broker serves them so if no key waits. */
    List<String> stored(String queue) {
        Set<String> names = Set.copyOf(whole.queues().getOrDefault(queue, List.of()));
        return log.liveBefore(Long.MAX_VALUE).values().stream()
                .filter(live -> names.contains(live.name()))
                .sorted(Comparator.comparingLong(live -> live.key().position()))
                .map(LoggedRecords.Live::name)
                .toList();
    }

    /** Maps the queue ids in the message log to queue names. */
    Map<Long, String> queueNames() {
        Map<String, String> queueOf = new HashMap<>();
        whole.queues().forEach((queue, names) -> names.forEach(name -> queueOf.put(name, queue)));
        Map<Long, String> names = new HashMap<>();
        log.liveBefore(Long.MAX_VALUE)
                .values()
                .forEach(live -> names.put(live.key().queue(), queueOf.getOrDefault(live.name(), "?")));
        return names;
    }

    static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Path target = to.resolve(from.relativize(file));
                if (Files.isDirectory(file)) {
                    Files.createDirectories(target);
                } else {
                    Files.copy(file, target);
                }
            }
        }
    }

    /** Copies a directory that a broker is using, as it was at one moment. */
    static void copyAtRest(Path from, Path to) throws IOException {
        for (int i = 0; i < TRIES; i++) {
            try {
                copy(from, to);
                if (files(from).equals(files(to)) && isSame(from, to)) {
                    return;
                }
            } catch (NoSuchFileException e) {
                // The broker has just renamed or deleted this file.
            }
            DirectoryTrees.delete(to);
        }
        throw new IOException("a broker that nobody uses never rests");
    }

    private static List<String> files(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.filter(Files::isRegularFile)
                    .map(file -> directory.relativize(file).toString())
                    .sorted()
                    .toList();
        }
    }

    private static boolean isSame(Path one, Path other) throws IOException {
        for (String file : files(one)) {
            if (Files.mismatch(one.resolve(file), other.resolve(file)) >= 0) {
                return false;
            }
        }
        return true;
    }
}
