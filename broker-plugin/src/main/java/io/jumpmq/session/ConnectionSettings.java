package io.jumpmq.session;

import io.jumpmq.value.PublicApi;

/**
 * The limits and timeouts that apply to every connection.
 *
 * @param frameMaxBytes the largest frame, including its 8 bytes of framing; 0 for no limit
 * @param channelMax the maximum number of channels; 0 for the protocol's own limit
 * @param heartbeatSeconds the heartbeat interval that the broker proposes; 0 for none
 * @param maxMessageBytes the largest message body
 * @param handshakeMillis how long a client may take to open its connection
 * @param sendTimeoutMillis a connection is closed if no byte could be sent to it for this long; 0 for no limit
 * @param consumerTimeoutMillis how long a consumer may take to acknowledge a delivery, unless its queue sets its own
 *     timeout; 0 for no limit
 * @param oldAddresses whether AMQP 1.0 clients may use the address format of RabbitMQ 3
 * @param consumerMax the maximum number of consumers on a channel; 0 for no limit
 */
@PublicApi
public record ConnectionSettings(
        int frameMaxBytes,
        int channelMax,
        int heartbeatSeconds,
        long maxMessageBytes,
        long handshakeMillis,
        long sendTimeoutMillis,
        long consumerTimeoutMillis,
        boolean oldAddresses,
        int consumerMax) {
    /** The smallest frame_max that the protocol allows. */
    public static final int FRAME_MIN_BYTES = 4096;

    /** RabbitMQ's defaults. */
    public static final ConnectionSettings DEFAULT =
            new ConnectionSettings(131_072, 2047, 60, 16 << 20, 10_000, 30_000, 1_800_000, true, 0);

    public ConnectionSettings {
        if (frameMaxBytes != 0 && frameMaxBytes < FRAME_MIN_BYTES) {
            throw new IllegalArgumentException(
                    "frame_max must be 0 or at least " + FRAME_MIN_BYTES + ", not " + frameMaxBytes);
        }
        if (channelMax < 0 || channelMax > 65_535) {
            throw new IllegalArgumentException("channel_max must be from 0 to 65535, not " + channelMax);
        }
        if (heartbeatSeconds < 0 || heartbeatSeconds > 65_535) {
            throw new IllegalArgumentException("heartbeat must be from 0 to 65535 seconds, not " + heartbeatSeconds);
        }
        if (maxMessageBytes < 1 || maxMessageBytes > 512L << 20) {
            throw new IllegalArgumentException(
                    "max_message_size must be from 1 to 536870912 bytes, not " + maxMessageBytes);
        }
        if (handshakeMillis < 1) {
            throw new IllegalArgumentException("handshake_timeout must be at least 1 ms, not " + handshakeMillis);
        }
        if (sendTimeoutMillis < 0) {
            throw new IllegalArgumentException("send_timeout must be 0 or more ms, not " + sendTimeoutMillis);
        }
        if (consumerTimeoutMillis < 0) {
            throw new IllegalArgumentException("consumer_timeout must not be negative: " + consumerTimeoutMillis);
        }
        if (consumerMax < 0) {
            throw new IllegalArgumentException("consumer_max_per_channel must not be negative: " + consumerMax);
        }
    }
}
