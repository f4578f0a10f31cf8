package io.jumpmq.cluster.link;

import io.jumpmq.cluster.link.Links.Service;
import java.util.UUID;

/** Runs the links' checks of a node's identity, for tests in other packages. */
public final class IdentityChecks {
    private static final String SECRET = "the one that all nodes know";

    private final CopySuspicion suspicion = new CopySuspicion();
    private long nowMillis = 1_000_000;

    /** The name of the refusal that a node of one cluster gets from a peer in another. */
    public static String refusal(UUID own, UUID peers) {
        LinkConversation talk = new LinkConversation(1);
        Credentials caller = talk.of(in(own, LinkConversation.ONE), SECRET);
        Credentials called = talk.of(in(peers, LinkConversation.TWO), SECRET);
        talk.begin(caller, called, Service.CONSENSUS, null).run();
        return talk.caller.end().refusal().name();
    }

    private static NodeIdentity in(UUID cluster, NodeIdentity node) {
        return new NodeIdentity(cluster, node.incarnation(), node.process(), node.name(), node.version());
    }

    /** See {@link NettyLinks#expectCopy}. */
    public IdentityChecks expectCopy() {
        suspicion.expectCopy();
        return this;
    }

    /** Peers refuse this process as a duplicate now, and then once a second for this long. */
    public IdentityChecks refuseFor(int seconds) {
        suspicion.refused(nowMillis);
        for (int i = 0; i < seconds; i++) {
            nowMillis += 1_000;
            suspicion.refused(nowMillis);
        }
        return this;
    }

    /** A peer admits this process. */
    public IdentityChecks admit() {
        suspicion.admitted();
        return this;
    }

    /** No peer answers for this long. */
    public IdentityChecks hearNothingFor(int seconds) {
        nowMillis += seconds * 1_000L;
        return this;
    }

    /** Whether the process has concluded that it runs on a copy. */
    public boolean isCopy() {
        return suspicion.proven().isDone();
    }
}
