package io.jumpmq.damage;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.testing.DirectoryTrees;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Damages directories that {@code kill -9} has left, each in one place, and starts a broker on them. As {@code
 * docs/operate/disks.md} promises, the broker must refuse the directory and name the place, or serve it whole, or
 * quarantine and report the damaged messages. {@code jumpmq store check} must predict which.
 *
 * <p>{@code -Ddamage.rounds=…}, {@code -Ddamage.bases=…} and {@code -Ddamage.seed=…} choose more or other rounds, and
 * {@code -Ddamage.folder=…} a faster disk. A directory that shows a violation is kept in {@code target/damage}.
 */
@Tag("sweep")
class DamageIT {
    private static final int ROUNDS = Integer.getInteger("damage.rounds", 100);
    private static final int BASES = Integer.getInteger("damage.bases", 6);
    private static final long SEED = Long.getLong("damage.seed", 20_261_127);
    private static final int LAUNCHED = 50;
    private static final int KEPT = 20;
    private static final Path KEEP = Path.of("target", "damage");

    @TempDir
    private Path temporary = Path.of("");

    @Test
    void damageFailsTheStartOrIsQuarantinedAndNeverLosesDataSilently() throws Exception {
        String given = System.getProperty("damage.folder");
        if (given == null) {
            damage(temporary);
            return;
        }
        Path folder = Files.createTempDirectory(Path.of(given), "damage");
        try {
            damage(folder);
        } finally {
            DirectoryTrees.delete(folder);
        }
    }

    private static void damage(Path folder) throws Exception {
        SplittableRandom random = new SplittableRandom(SEED);
        List<Base> bases = Base.make(folder, BASES, random.split());
        Map<String, Integer> outcomes = new TreeMap<>();
        List<String> violations = new ArrayList<>();
        for (int i = 0; i < ROUNDS; i++) {
            Base base = bases.get(random.nextInt(bases.size()));
            Path directory = folder.resolve("round-" + i);
            DamageRound round = new DamageRound(base, directory, new SplittableRandom(SEED + i));
            try {
                round.run(i % LAUNCHED == LAUNCHED - 1);
            } catch (Exception e) {
                round.violations().add("the test was thrown off: " + e);
            }
            outcomes.merge(round.damage().kind() + " " + round.outcome(), 1, Integer::sum);
            if (!round.violations().isEmpty()) {
                String where = "round " + i + " of seed " + SEED + ", "
                        + base.directory().getFileName() + ", " + round.damage();
                System.out.println(where + ": " + round.violations());
                violations.add(where + ":\n    " + String.join("\n    ", round.violations()));
                keep(base, round, i, violations.size());
            }
            DirectoryTrees.delete(directory);
        }
        System.out.printf("Damages: %d with seed %d on %d directories: %s%n", ROUNDS, SEED, BASES, outcomes);
        assertThat(violations).as("%d of %d rounds", violations.size(), ROUNDS).isEmpty();
    }

    private static void keep(Base base, DamageRound round, int number, int violations) throws Exception {
        if (violations <= KEPT) {
            Path kept = KEEP.resolve(SEED + "-" + number);
            if (Files.exists(kept)) {
                DirectoryTrees.delete(kept);
            }
            Base.copy(base.directory(), kept);
            round.damage().apply(kept);
        }
    }
}
