package io.jumpmq.store.repair;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.cluster.OfflineReplay;
import io.jumpmq.store.SimulatedDisk;
import io.jumpmq.store.SimulatedDisk.Call;
import io.jumpmq.store.SimulatedDisk.Fault;
import io.jumpmq.store.StoreFiles;
import io.jumpmq.store.catalog.CatalogRecovery;
import io.jumpmq.store.format.DamageHandler;
import io.jumpmq.store.format.DamagedException;
import io.jumpmq.store.format.Manifest;
import io.jumpmq.store.format.Segment;
import io.jumpmq.store.messages.SegmentSummary;
import io.jumpmq.store.repair.StoreDamageTest.Life;
import io.jumpmq.store.repair.StoreDamageTest.Outcome;
import io.jumpmq.store.repair.StoreInspection.Report;
import java.io.IOException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The disk fails while {@code store check} or {@code store repair} runs on a damaged store. A check must report the
 * disk failure, and neither damage nor success. A repair that is interrupted anywhere, even by a power loss, gives the
 * same result when it is run again, and still keeps the original damaged files.
 */
class RepairFaultsTest {
    private static final long SEED = 20261127;

    /**
     * Damages a record in the first segment and one in the catalog's journal. It also deletes that segment's summary
     * file, so that recovery has to read the segment. Returns the damaged files' contents, by path.
     */
    private static Map<String, byte[]> damage(StoreFiles files) throws IOException {
        Map<String, byte[]> damaged = new HashMap<>();
        String segment =
                "messages/" + Segment.name(Manifest.read(files.messages()).first());
        files.delete(segment + SegmentSummary.SUFFIX);
        for (String path : List.of(segment, first(files, ".journal"))) {
            byte[] content = files.content(path).clone();
            content[Segment.HEAD_BYTES + 200] ^= 4;
            files.replace(path, content);
            damaged.put(path, content);
        }
        return damaged;
    }

    private static String first(StoreFiles files, String suffix) throws IOException {
        return files.all().stream()
                .filter(path -> path.endsWith(suffix))
                .sorted()
                .findFirst()
                .orElseThrow();
    }

    private static void repair(StoreFiles files) throws IOException {
        try (StoreInspection store = StoreInspection.open(() -> {}, files.disks())) {
            store.repair(OfflineReplay::run);
        }
    }

    @Test
    void aCheckReportsAnUnreadableDiskAndChangesNothing() throws IOException {
        StoreFiles whole = new Life(SEED).files;
        for (boolean ofCatalog : List.of(true, false)) {
            for (Call call : List.of(Call.LIST, Call.OPEN, Call.READ)) {
                int calls = 0;
                while (true) {
                    StoreFiles files = whole.copy();
                    SimulatedDisk faulty = ofCatalog ? files.catalog() : files.messages();
                    faulty.plan(call, calls, Fault.ERROR, false);
                    String what = (ofCatalog ? "catalog " : "messages ") + call + " after " + calls++;
                    Report report;
                    try {
                        report = files.check();
                    } catch (IOException e) {
                        assertThat(e).as(what).hasMessageContaining("simulated error");
                        assertThat(faulty.changes()).as(what).isZero();
                        continue;
                    }
                    assertThat(faulty.hasFired()).as(what).isFalse();
                    assertThat(report.isGood()).as(what).isTrue();
                    break;
                }
                assertThat(calls).isGreaterThan(1);
            }
        }
    }

    @Test
    @Tag("slow")
    void anInterruptedRepairCanBeRunAgain() throws IOException {
        StoreFiles found = new Life(SEED).files.copy();
        Map<String, byte[]> damaged = damage(found);
        assertThatThrownBy(() -> new Outcome(found.copy())).isInstanceOf(DamagedException.class);
        StoreFiles inOneGo = found.copy();
        repair(inOneGo);
        Outcome expected = new Outcome(inOneGo.copy());
        assertKept("in one go", inOneGo, damaged);
        for (boolean ofCatalog : List.of(true, false)) {
            for (Call call : Call.values()) {
                for (Fault fault : call.compareTo(Call.CREATE) < 0 ? List.of(Fault.ERROR) : List.of(Fault.values())) {
                    breakOff(found, ofCatalog, call, fault, (files, what) -> {
                        again(what, files);
                        assertThat(new Outcome(files.copy()).served).as(what).isEqualTo(expected.served);
                        assertThat(catalog(files)).as(what).isEqualTo(catalog(inOneGo));
                        assertKept(what, files, damaged);
                    });
                }
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"manifest, true", "manifest, false", "flushed, true", "flushed, false"})
    void anInterruptedRepairKeepsTheCatalog(String name, boolean isMissing) throws IOException {
        StoreFiles found = new Life(SEED).files.copy();
        List<String> expected = catalog(found);
        if (isMissing) {
            found.delete("catalog/" + name);
        } else {
            found.replace("catalog/" + name, new byte[1]);
        }
        breakOff(found, true, Call.REPLACE, Fault.ERROR, (files, what) -> {
            again(what, files);
            assertThat(catalog(files)).as(what).isEqualTo(expected);
        });
    }

    private static List<String> catalog(StoreFiles files) throws IOException {
        CatalogRecovery.Found found = CatalogRecovery.read(files.catalog(), DamageHandler.REFUSED);
        return new CatalogReplay(found.changes())
                .catalog().snapshot().stream().map(Change::toString).toList();
    }

    private interface Afterwards {
        void check(StoreFiles files, String what) throws IOException;
    }

    /**
     * Repeats a repair, with a disk that fails permanently from the first call of this kind, then from the second, and
     * so on.
     */
    private static void breakOff(StoreFiles found, boolean ofCatalog, Call call, Fault fault, Afterwards afterwards)
            throws IOException {
        boolean more = true;
        for (int calls = 0; more; calls++) {
            StoreFiles files = found.copy();
            SimulatedDisk faulty = ofCatalog ? files.catalog() : files.messages();
            faulty.plan(call, calls, fault, true);
            String what = (ofCatalog ? "catalog " : "messages ") + call + " " + fault + " after " + calls;
            try {
                repair(files);
            } catch (IOException e) {
                assertThat(e).as(what).hasMessageContaining("simulated");
            }
            more = faulty.hasFired();
            afterwards.check(files.copy(), what + ", killed");
            SplittableRandom random = new SplittableRandom(SEED + calls);
            afterwards.check(
                    new StoreFiles(
                            files.catalog().crash(random), files.messages().crash(random)),
                    what + ", power lost");
        }
    }

    private static void again(String what, StoreFiles files) throws IOException {
        if (!files.check().isGood()) {
            repair(files);
        }
        assertThat(files.check().findings()).as(what).isEmpty();
    }

    private static void assertKept(String what, StoreFiles files, Map<String, byte[]> damaged) throws IOException {
        for (Map.Entry<String, byte[]> file : damaged.entrySet()) {
            assertThat(keptOf(files, file.getKey()))
                    .as("%s: what is kept of %s", what, file.getKey())
                    .anyMatch(content -> Arrays.equals(content, file.getValue()));
        }
    }

    private static List<byte[]> keptOf(StoreFiles files, String path) throws IOException {
        return files.all().stream()
                .filter(kept -> kept.startsWith(path) && kept.contains(".damaged"))
                .map(files::content)
                .toList();
    }
}
