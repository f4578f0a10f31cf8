package io.jumpmq.cluster.link;

/** What protects a link from eavesdroppers. */
enum Encryption {
    /** Nothing: the accepting node listens only on a loopback address, or one of the nodes cannot encrypt. */
    NONE,
    /**
     * TLS with a certificate that no authority has signed. Both proofs of the cluster secret cover that certificate, so a
     * third party that relays the handshake with its own certificate is refused.
     */
    ANONYMOUS,
    /** TLS in which both nodes show a certificate from the cluster's authority. */
    MUTUAL
}
