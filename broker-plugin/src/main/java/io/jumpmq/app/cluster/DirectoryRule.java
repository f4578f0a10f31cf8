package io.jumpmq.app.cluster;

import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.node.Incarnation;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a data directory may run as the cluster node whose identity it holds. A copy of a directory has the
 * same identity as the original, so the rule compares addresses and start numbers. It does no I/O: {@link
 * ClusterMembership} gathers the facts, and acts on the verdict.
 *
 * <p>The table under "Which data directory may run" in {@code docs/internals/cluster.md} lists these verdicts together
 * with the checks of the store and of the links.
 */
final class DirectoryRule {
    private DirectoryRule() {}

    /**
     * What a starting node knows.
     *
     * @param self this process, with the address at which it runs
     * @param recorded the catalog's entry for this node; null if the catalog does not list the node
     * @param members how many nodes the catalog lists
     */
    record Facts(Member self, @Nullable Member recorded, int members, Stage stage) {}

    /** How far the start has come. The rule is applied once in each stage. */
    sealed interface Stage {}

    /**
     * No link is open, so the catalog is the directory's own.
     *
     * @param isBackupForItsAddress whether the directory is marked as restored, and no operator has allowed it to run
     *     at another address
     */
    record BeforeLinks(boolean isBackupForItsAddress) implements Stage {}

    /**
     * The catalog has caught up with the cluster, which has not recorded this start yet.
     *
     * @param isRestored whether the directory is marked as restored
     * @param admittedStart the number of the directory's last start that the cluster has admitted
     * @param lastStart the node's last start that the cluster has recorded, on whichever directory; null if none
     */
    record AfterCatchUp(
            boolean isRestored,
            long admittedStart,
            @Nullable Incarnation lastStart) implements Stage {}

    /** What follows for the start. */
    sealed interface Verdict {}

    /** The directory may run. */
    record Runs() implements Verdict {}

    /** The directory may run, but it may be a copy: the node stops as soon as a peer refuses it as a duplicate. */
    record PossibleCopy() implements Verdict {}

    /** The directory must not run, because it is a backup that would replace this member from another address. */
    record BackupElsewhere(Member original) implements Verdict {}

    /** The directory lacks the node's start at this time, but may run: it has replaced the newer directory in place. */
    record SetBackInPlace(Instant missedStart) implements Verdict {}

    /** The directory must not run, because the node started at this time on another directory, at another address. */
    record Outdated(Instant missedStart) implements Verdict {}

    static Verdict decide(Facts facts) {
        Member recorded = facts.recorded();
        // The only member has its own log, which includes its starts as a standalone node.
        if (recorded == null || facts.members() == 1) {
            return new Runs();
        }
        Member self = facts.self();
        boolean hasMoved = !recorded.host().equals(self.host()) || recorded.port() != self.port();
        if (facts.stage() instanceof BeforeLinks before) {
            if (hasMoved && before.isBackupForItsAddress()) {
                return new BackupElsewhere(recorded);
            }
            return hasMoved || before.isBackupForItsAddress() ? new PossibleCopy() : new Runs();
        }
        AfterCatchUp after = (AfterCatchUp) facts.stage();
        Incarnation last = after.lastStart();
        // A restored backup is expected to lack later starts.
        if (last == null || last.number() <= after.admittedStart() || after.isRestored()) {
            return new Runs();
        }
        Instant missedStart = Instant.ofEpochSecond(last.number());
        return hasMoved ? new Outdated(missedStart) : new SetBackInPlace(missedStart);
    }
}
