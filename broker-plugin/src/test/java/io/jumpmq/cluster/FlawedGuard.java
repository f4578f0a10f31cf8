package io.jumpmq.cluster;

import io.microraft.RaftNode;
import io.microraft.model.message.InstallSnapshotResponse;
import io.microraft.model.message.PreVoteResponse;
import io.microraft.report.RaftNodeReport;
import java.util.Set;

/** An {@link EngineGuard} that omits some of its workarounds, to show that they are needed. */
final class FlawedGuard extends EngineGuard {
    private final Set<Flaw> flaws;

    FlawedGuard(RaftNode engine, Set<Flaw> flaws) {
        super(engine);
        this.flaws = flaws;
    }

    @Override
    boolean isStale(InstallSnapshotResponse chunkRequest) {
        return !flaws.contains(Flaw.STALE_CHUNK_REQUESTS) && super.isStale(chunkRequest);
    }

    @Override
    void reported(RaftNodeReport report) {
        if (!flaws.contains(Flaw.LOG_HEAD_MOVES_BACK)) {
            super.reported(report);
        }
    }

    @Override
    void learnTerm(PreVoteResponse response) {
        if (!flaws.contains(Flaw.FORGOTTEN_TERMS)) {
            super.learnTerm(response);
        }
    }

    @Override
    boolean isVoter() {
        return flaws.contains(Flaw.STRANGE_CANDIDATES) || super.isVoter();
    }

    @Override
    boolean hasEvenVoters() {
        return !flaws.contains(Flaw.HALF_COMMITS) && super.hasEvenVoters();
    }
}
