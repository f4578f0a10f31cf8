package io.jumpmq.store.repair;

import static io.jumpmq.store.repair.StoppedNode.OTHER;
import static io.jumpmq.store.repair.StoppedNode.SELF;
import static io.jumpmq.store.repair.StoppedNode.append;
import static io.jumpmq.store.repair.StoppedNode.queue;
import static io.jumpmq.store.repair.StoppedNode.replica;
import static io.jumpmq.store.repair.StoppedNode.replicas;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.StateFormat;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.store.SimulatedDisk;
import io.jumpmq.store.StoreDisks;
import io.jumpmq.store.catalog.CatalogJournal;
import io.jumpmq.store.format.Records;
import io.jumpmq.store.format.Segment;
import io.jumpmq.store.messages.SegmentSummary;
import io.jumpmq.store.repair.StoppedNode.Dumped;
import io.jumpmq.store.repair.StoreInspection.Effect;
import io.jumpmq.store.repair.StoreInspection.Finding;
import io.jumpmq.store.repair.StoreInspection.Report;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What {@code store check} reports about a directory, and how it describes each kind of damage. */
class StoreInspectionTest {
    private static final String QUEUE = "queue 'q' in vhost '/'";

    private static StoppedNode withQueue() throws IOException {
        return StoppedNode.standalone(queue("q", 1, SELF));
    }

    private static Finding at(Dumped record, String what, Effect effect) {
        return new Finding(record.file(), record.offset(), what, effect);
    }

    @Test
    void aDirectoryWithoutAStoreIsRefused(@TempDir Path folder) {
        assertThatThrownBy(() -> StoreInspection.open(folder.resolve("missing")))
                .hasMessageEndingWith("not a directory");
        assertThatThrownBy(() -> StoreInspection.open(folder)).hasMessageContaining("no 'messages' or 'catalog'");
    }

    @ParameterizedTest
    @ValueSource(strings = {StoreDisks.CATALOG, StoreDisks.MESSAGES})
    void aDirectoryWithOneOfItsPartsIsLockedWhileItIsInspected(String part, @TempDir Path folder) throws IOException {
        Files.createDirectory(folder.resolve(part));

        try (StoreInspection first = StoreInspection.open(folder)) {
            assertThat(first.check().isGood()).isTrue();
            assertThatThrownBy(() -> StoreInspection.open(folder)).isInstanceOf(IOException.class);
        }

        StoreInspection.open(folder).close();
    }

    @Test
    void theReportCountsAllFilesRecordsAndLiveMessagesAndChangesNothing() throws IOException {
        StoppedNode node = StoppedNode.member(
                queue("q", 1, SELF),
                queue("copy", 2, OTHER),
                replicas("copy", OTHER, List.of(OTHER), List.of(), replica(OTHER, 2), replica(SELF, 7)));
        node.holding(1, 1).holding(7, 3).run(log -> log.delete(1, 0));
        int writes = node.writes();

        Report report = node.check();

        long bytes = (long) node.catalog.content(CatalogJournal.snapshotName(1)).length
                + node.catalog.content(CatalogJournal.journalName(1)).length
                + node.consensus.content(Segment.name(1)).length;
        for (int number = 1; number <= 4; number++) {
            bytes += node.messages.content(Segment.name(number)).length;
        }
        String copy = "queue 'copy' in vhost '/'";
        assertThat(report)
                .isEqualTo(new Report(
                        List.of(),
                        7,
                        bytes,
                        node.dump().size(),
                        Map.of(7L, 3L),
                        Map.of(1L, QUEUE, 2L, copy, 7L, copy)));
        assertThat(report.starts()).isTrue();
        assertThat(node.dump()).extracting(Dumped::type).contains("change", "owner", "message", "deleted", "stopped");
        assertThat(node.record("message", copy).what()).isEqualTo(copy + " position 0 body 5");
        assertThat(node.writes()).isEqualTo(writes);
    }

    @Test
    void aDamagedRecordThatAStartReadsPreventsTheStartAndIsDescribed() throws IOException {
        StoppedNode node = withQueue().holding(1, 3);
        Dumped record = node.damage(node.record("message", "position 1"));

        Report report = node.check();

        assertThat(report.isGood()).isFalse();
        assertThat(report.starts()).isFalse();
        assertThat(report.findings()).singleElement().satisfies(finding -> {
            assertThat(finding).isEqualTo(at(record, finding.what(), Effect.REFUSED));
            assertThat(finding.what()).endsWith("; the record appears to be: message " + QUEUE + " position 1 body 5");
        });
        assertThat(node.record("message", "position 2"))
                .as("the dump continues after the damage")
                .isNotNull();
    }

    @ParameterizedTest
    @ValueSource(ints = {0x40, 0x80})
    void theFirstRecordIsDescribedEvenIfItsLengthIsTooLargeOrNegative(int bit) throws IOException {
        StoppedNode node = withQueue().holding(1, 1);
        Dumped record = node.record("start", "after segment 1");
        node.flip(record.file(), record.offset(), bit);

        assertThat(node.check().findings().get(0).what()).endsWith("appears to be: start " + record.what());
    }

    @Test
    void aRecordOfAnUnknownTypeIsNotGuessedAt() throws IOException {
        StoppedNode node = withQueue().holding(1, 1);
        Dumped record = node.record("message", "position 0");
        node.flip(record.file(), record.offset() + Records.ENVELOPE, 0x40);

        assertThat(node.check().findings())
                .singleElement()
                .matches(finding -> !finding.what().contains("appears"));
    }

    @Test
    void anIntactRecordThatMakesNoSenseIsListedAsSuch() throws IOException {
        StoppedNode node = withQueue();
        ByteBuffer journal = Segment.content(1, List.of(Records.payload(Byte.MAX_VALUE)));
        node.catalog.replace(CatalogJournal.journalName(1), journal);

        assertThat(node.record("unknown", "").what()).isEqualTo("makes no sense");
    }

    @Test
    void aDamagedMessageThatAStartSkipsWillBeQuarantined() throws IOException {
        StoppedNode node = withQueue().run(log -> {
            append(log, 1, 0);
            append(log, 1, 1);
            log.append(
                    1,
                    new Stored(
                            2, StateFormat.wrap((byte) 1, new byte[1]), 0, 0, null, true, false, null, Stored.STATE));
        });
        node.summarized();
        Dumped message = node.damage(node.record("message", "position 0"));
        Dumped state = node.damage(node.record("message", "position 2"));

        Report report = node.check();

        assertThat(report.starts()).isTrue();
        assertThat(report.findings())
                .containsExactly(
                        at(message, "message 0 of " + QUEUE + " cannot be read", Effect.SET_ASIDE),
                        at(state, "state record 2 of " + QUEUE + " cannot be read", Effect.SET_ASIDE));
    }

    @Test
    void damageToATableOrToDataThatIsNoLongerNeededIsHarmless() throws IOException {
        StoppedNode node = withQueue().run(log -> {
            append(log, 1, 0);
            log.saveTable(1, new byte[3]);
            log.write();
            append(log, 1, 1);
            log.delete(1, 0);
        });
        node.summarized();
        String needless = "corrupt record; its data is no longer needed";
        Dumped table = node.record("table", QUEUE);
        Dumped deleted = node.damage(node.record("message", "position 0"));
        assertThat(node.check().findings()).containsExactly(at(deleted, needless, Effect.HARMLESS));

        node.damage(deleted); // The second flip restores the record.
        node.damage(table);
        Dumped last = node.damage(node.dump().stream()
                .filter(record ->
                        record.file().equals(table.file()) && record.type().equals("stopped"))
                .findFirst()
                .orElseThrow());

        assertThat(node.check().findings())
                .containsExactly(
                        at(
                                table,
                                "the assignment table of " + QUEUE
                                        + " cannot be read; the queue will assign its keys anew",
                                Effect.HARMLESS),
                        at(last, needless, Effect.HARMLESS));
    }

    @Test
    void aQuarantinedMessageIsReportedAtItsFormerPlace() throws IOException {
        StoppedNode node = withQueue().holding(1, 2);
        Dumped record = node.record("message", "position 1");
        node.run(log -> log.quarantine(1, 1));

        assertThat(node.check().findings())
                .containsExactly(
                        at(record, "message 1 of " + QUEUE + " cannot be read and is quarantined", Effect.SET_ASIDE));
    }

    /** A start reads the segment only if it has no summary. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aCheckAndARepairNameEachQueueOfADamagedSharedBody(boolean hasSummary) throws IOException {
        Message shared =
                new Message("", new byte[0], BasicFormat.INSTANCE.header(new byte[2]), new byte[5_000]).shared();
        StoppedNode node = StoppedNode.standalone(queue("a", 1, SELF), queue("b", 2, SELF), queue("c", 3, SELF))
                .run(log -> {
                    for (long queue = 1; queue <= 3; queue++) {
                        log.append(queue, new Stored(0, shared, Long.MAX_VALUE, 0, null));
                        append(log, queue, 1);
                    }
                    log.delete(3, 0);
                });
        if (hasSummary) {
            node.summarized();
        }
        node.damage(node.record("message", "shared content 1"));
        String fate =
                hasSummary ? " cannot be read" : " is lost with the body that it shared, unless it was acknowledged";

        assertThat(node.check().starts()).isEqualTo(hasSummary);
        for (List<Finding> findings : List.of(node.check().findings(), node.repair())) {
            assertThat(findings)
                    .extracting(Finding::what)
                    .filteredOn(what -> what.contains("queue '"))
                    .containsExactlyInAnyOrder(
                            "message 0 of queue 'a' in vhost '/'" + fate, "message 0 of queue 'b' in vhost '/'" + fate);
        }
        assertThat(node.check().live()).isEqualTo(Map.of(1L, 1L, 2L, 1L, 3L, 1L));
    }

    @Test
    void theMessagesOfAMissingSegmentAreNamedIfItsSummaryRemains() throws IOException {
        StoppedNode node = withQueue().holding(1, 1).summarized();
        Dumped record = node.record("message", "position 0");
        Finding lost = at(record, "message 0 of " + QUEUE + " is lost, unless it was acknowledged", Effect.REFUSED);

        node.messages.delete(Segment.name(2));
        assertThat(node.check().findings()).containsOnlyOnce(lost);

        node.messages.delete(SegmentSummary.name(2));
        assertThat(node.check().findings()).isNotEmpty().doesNotContain(lost);
    }

    @Test
    void theMessagesOfASegmentWithADamagedHeaderAreNotCalledLost() throws IOException {
        StoppedNode node = withQueue().holding(1, 1).summarized();
        node.flip("messages/" + Segment.name(2), 0, 1);

        assertThat(node.check().findings()).extracting(Finding::what).containsExactly("the file header is invalid");
    }

    @Test
    void aSegmentThatIsCutOffAnywhereWithinARecordIsReported() throws IOException {
        StoppedNode node = withQueue().holding(1, 1).run(log -> log.delete(1, 0));
        Dumped record = node.record("deleted", QUEUE);
        byte[] whole = node.messages.content(Segment.name(3)).clone();

        for (int left = 0; left < record.size(); left++) {
            node.messages.replace(Segment.name(3), ByteBuffer.wrap(Arrays.copyOf(whole, (int) record.offset() + left)));

            Report report = node.check();

            assertThat(report.starts()).as("with %d bytes", left).isFalse();
            assertThat(report.findings())
                    .as("with %d bytes", left)
                    .allMatch(finding -> finding.file().equals(record.file()));
        }
    }

    @Test
    void aCheckLeavesNoFileOpen() throws IOException {
        StoppedNode node = withQueue().holding(1, 1);
        SimulatedDisk messages = node.messages.kill();

        StoreInspection.open(() -> {}, new StoreDisks(node.catalog, messages, node.consensus))
                .check();

        StoppedNode.assertClosed(messages);
    }

    @Test
    void aChangeThatCannotBeReplayedPreventsTheStart() throws IOException {
        StoppedNode node = StoppedNode.standalone(new Change.QueueDeleted("missing", "q"));

        assertThat(node.check().findings()).singleElement().satisfies(finding -> {
            assertThat(finding).isEqualTo(at(node.record("change", "missing"), finding.what(), Effect.REFUSED));
            assertThat(finding.what()).startsWith("cannot replay this change: ");
        });
    }

    @Test
    void aDivergedCatalogIsReportedAlthoughTheNodeStarts() throws IOException {
        Report report = StoppedNode.member(new Change.Diverged("a reason")).check();

        assertThat(report.starts()).isTrue();
        assertThat(report.findings())
                .singleElement()
                .matches(finding -> finding.what().contains("has diverged"));
    }

    @Test
    void onlyAMemberIsMarkedAsRestored() throws IOException {
        StoppedNode alone = StoppedNode.standalone();
        assertThat(alone.inspection().markRestored()).isFalse();
        assertThat(alone.consensus.list()).isEmpty();

        StoppedNode member = StoppedNode.member();
        assertThat(member.inspection().markRestored()).isTrue();
        assertThat(member.consensus.list()).contains("restored").doesNotContain("new-address");
        member.inspection().allowNewAddress();
        assertThat(member.consensus.list()).contains("new-address");
    }
}
