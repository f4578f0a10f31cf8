package io.jumpmq.security;

import io.jumpmq.value.PublicApi;

/** A SASL mechanism. */
@PublicApi
public enum Mechanism {
    /** A name and a password (RFC 4616). */
    PLAIN,
    /** A name and a password in a field table. */
    AMQPLAIN,
    /** The client's TLS certificate identifies the user. */
    EXTERNAL,
    /** Every client logs in as the one user that the server's settings name. */
    ANONYMOUS;

    /** Whether the client must send a SASL response. */
    public boolean wantsResponse() {
        return this == PLAIN || this == AMQPLAIN;
    }
}
