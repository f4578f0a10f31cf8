package io.jumpmq.security;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.value.PublicApi;

/** A user name and the password that a client supplied. */
@SuppressWarnings("ArrayRecordComponent") // Never compared.
@PublicApi
public record Credentials(String name, byte[] password) {
    /** Encodes the password as UTF-8. */
    public Credentials(String name, String password) {
        this(name, password.getBytes(UTF_8));
    }

    @Override
    public String toString() {
        return name;
    }
}
