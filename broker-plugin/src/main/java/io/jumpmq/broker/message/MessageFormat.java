package io.jumpmq.broker.message;

import io.jumpmq.value.MessageProperties;

/**
 * How a protocol encodes messages. The broker keeps them as they arrived, and sends the same bytes to a client of the
 * same protocol. Only for another protocol are they {@linkplain Message#in converted}, by way of the properties that
 * all formats share. Thread-safe.
 */
public interface MessageFormat {
    /** The largest {@link #number}. */
    int MAX_NUMBER = 127;

    /** The format's number in the store, from 0 (AMQP 0-9-1) to {@link #MAX_NUMBER}. It never changes. */
    int number();

    /** Decodes a well-formed header of this format. */
    MessageHeader header(byte[] encoded);

    /** Encodes a message in this format. */
    Message message(String exchange, byte[] routingKey, MessageProperties properties, byte[] payload);

    /** Extracts the application's bytes from a body of this format. */
    default byte[] payload(byte[] body) {
        return body;
    }
}
