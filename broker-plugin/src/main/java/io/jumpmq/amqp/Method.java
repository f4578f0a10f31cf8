package io.jumpmq.amqp;

import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.ReplyCode;
import io.jumpmq.value.ShortString;
import io.netty.buffer.ByteBuf;
import java.util.Locale;

/**
 * The methods of AMQP 0-9-1 and RabbitMQ's extensions. Each record has the specification's arguments in order, without
 * the reserved ones. {@link MethodTable} has their wire types.
 *
 * <p>Most methods are encoded by reflection, which is too slow for those sent with every message. So acks, nacks and
 * rejects have their own code here, and a channel reads basic.publish and writes basic.deliver without creating a
 * record.
 */
@SuppressWarnings("ArrayRecordComponent") // Methods with binary arguments are never compared.
public sealed interface Method {
    /** The first four bytes of a method frame's payload: the class id, then the method id. */
    default int id() {
        return MethodTable.codec(this).id();
    }

    /** Writes the payload that follows the {@link #id}. */
    default void writeArguments(ByteBuf out) {
        MethodTable.codec(this).write(out, this);
    }

    default int classId() {
        return id() >>> 16;
    }

    default int methodId() {
        return id() & 0xffff;
    }

    /** The name in the specification, such as {@code queue.declare-ok}. */
    default String dottedName() {
        String words =
                getClass().getSimpleName().replaceAll("(?<=.)([A-Z])", "-$1").toLowerCase(Locale.ROOT);
        return words.replaceFirst("-", ".");
    }

    /**
     * Reads a method frame's payload.
     *
     * @throws AmqpException when there is no such method, or its arguments are malformed
     */
    static Method read(ByteBuf in) {
        if (in.readableBytes() < Integer.BYTES) {
            throw cannotDecode(in);
        }
        int id = in.readInt();
        ByteBuf arguments = in.slice();
        try {
            Method method = switch (id) {
                case BasicAck.ID -> BasicAck.readArguments(in);
                case BasicReject.ID -> BasicReject.readArguments(in);
                case BasicNack.ID -> BasicNack.readArguments(in);
                default -> MethodTable.codec(id).read(in);
            };
            if (in.isReadable()) {
                throw cannotDecode(arguments);
            }
            return method;
        } catch (IndexOutOfBoundsException e) {
            throw cannotDecode(arguments);
        }
    }

    /** The error for truncated arguments or trailing bytes. */
    static AmqpException cannotDecode(ByteBuf arguments) {
        // No more than this can fit into the reply text, which is a short string.
        int count = Math.min(arguments.readableBytes(), ShortString.MAX_BYTES / 2);
        return new AmqpException(
                ReplyCode.FRAME_ERROR, "cannot decode " + OctetText.numbers(arguments, arguments.readerIndex(), count));
    }

    private static int bit(boolean value, int place) {
        return value ? 1 << place : 0;
    }

    record ConnectionStart(
            int versionMajor, int versionMinor, FieldTable serverProperties, String mechanisms, String locales)
            implements Method {
        public static final int ID = 10 << 16 | 10;
    }

    record ConnectionStartOk(FieldTable clientProperties, String mechanism, byte[] response, String locale)
            implements Method {
        public static final int ID = 10 << 16 | 11;
    }

    record ConnectionSecure(byte[] challenge) implements Method {
        public static final int ID = 10 << 16 | 20;
    }

    record ConnectionSecureOk(byte[] response) implements Method {
        public static final int ID = 10 << 16 | 21;
    }

    record ConnectionTune(int channelMax, long frameMax, int heartbeat) implements Method {
        public static final int ID = 10 << 16 | 30;
    }

    record ConnectionTuneOk(int channelMax, long frameMax, int heartbeat) implements Method {
        public static final int ID = 10 << 16 | 31;
    }

    record ConnectionOpen(String virtualHost) implements Method {
        public static final int ID = 10 << 16 | 40;
    }

    record ConnectionOpenOk() implements Method {
        public static final int ID = 10 << 16 | 41;
    }

    record ConnectionClose(int replyCode, String replyText, int failedClassId, int failedMethodId) implements Method {
        public static final int ID = 10 << 16 | 50;
    }

    record ConnectionCloseOk() implements Method {
        public static final int ID = 10 << 16 | 51;
    }

    record ConnectionBlocked(String reason) implements Method {
        public static final int ID = 10 << 16 | 60;
    }

    record ConnectionUnblocked() implements Method {
        public static final int ID = 10 << 16 | 61;
    }

    record ConnectionUpdateSecret(byte[] newSecret, String reason) implements Method {
        public static final int ID = 10 << 16 | 70;
    }

    record ConnectionUpdateSecretOk() implements Method {
        public static final int ID = 10 << 16 | 71;
    }

    record ChannelOpen() implements Method {
        public static final int ID = 20 << 16 | 10;
    }

    record ChannelOpenOk() implements Method {
        public static final int ID = 20 << 16 | 11;
    }

    record ChannelFlow(boolean active) implements Method {
        public static final int ID = 20 << 16 | 20;
    }

    record ChannelFlowOk(boolean active) implements Method {
        public static final int ID = 20 << 16 | 21;
    }

    record ChannelClose(int replyCode, String replyText, int failedClassId, int failedMethodId) implements Method {
        public static final int ID = 20 << 16 | 40;
    }

    record ChannelCloseOk() implements Method {
        public static final int ID = 20 << 16 | 41;
    }

    /** From AMQP 0-8. Old clients still send it, and the broker grants every request. */
    record AccessRequest(String realm, boolean exclusive, boolean passive, boolean active, boolean write, boolean read)
            implements Method {
        public static final int ID = 30 << 16 | 10;
    }

    record AccessRequestOk(int ticket) implements Method {
        public static final int ID = 30 << 16 | 11;
    }

    record ExchangeDeclare(
            String exchange,
            String type,
            boolean passive,
            boolean durable,
            boolean autoDelete,
            boolean internal,
            boolean nowait,
            FieldTable arguments)
            implements Method {
        public static final int ID = 40 << 16 | 10;
    }

    record ExchangeDeclareOk() implements Method {
        public static final int ID = 40 << 16 | 11;
    }

    record ExchangeDelete(String exchange, boolean ifUnused, boolean nowait) implements Method {
        public static final int ID = 40 << 16 | 20;
    }

    record ExchangeDeleteOk() implements Method {
        public static final int ID = 40 << 16 | 21;
    }

    record ExchangeBind(String destination, String source, String routingKey, boolean nowait, FieldTable arguments)
            implements Method {
        public static final int ID = 40 << 16 | 30;
    }

    record ExchangeBindOk() implements Method {
        public static final int ID = 40 << 16 | 31;
    }

    record ExchangeUnbind(String destination, String source, String routingKey, boolean nowait, FieldTable arguments)
            implements Method {
        public static final int ID = 40 << 16 | 40;
    }

    record ExchangeUnbindOk() implements Method {
        public static final int ID = 40 << 16 | 51;
    }

    record QueueDeclare(
            String queue,
            boolean passive,
            boolean durable,
            boolean exclusive,
            boolean autoDelete,
            boolean nowait,
            FieldTable arguments)
            implements Method {
        public static final int ID = 50 << 16 | 10;
    }

    record QueueDeclareOk(String queue, long messageCount, long consumerCount) implements Method {
        public static final int ID = 50 << 16 | 11;
    }

    record QueueBind(String queue, String exchange, String routingKey, boolean nowait, FieldTable arguments)
            implements Method {
        public static final int ID = 50 << 16 | 20;
    }

    record QueueBindOk() implements Method {
        public static final int ID = 50 << 16 | 21;
    }

    record QueuePurge(String queue, boolean nowait) implements Method {
        public static final int ID = 50 << 16 | 30;
    }

    record QueuePurgeOk(long messageCount) implements Method {
        public static final int ID = 50 << 16 | 31;
    }

    record QueueDelete(String queue, boolean ifUnused, boolean ifEmpty, boolean nowait) implements Method {
        public static final int ID = 50 << 16 | 40;
    }

    record QueueDeleteOk(long messageCount) implements Method {
        public static final int ID = 50 << 16 | 41;
    }

    record QueueUnbind(String queue, String exchange, String routingKey, FieldTable arguments) implements Method {
        public static final int ID = 50 << 16 | 50;
    }

    record QueueUnbindOk() implements Method {
        public static final int ID = 50 << 16 | 51;
    }

    record BasicQos(long prefetchSize, int prefetchCount, boolean global) implements Method {
        public static final int ID = 60 << 16 | 10;
    }

    record BasicQosOk() implements Method {
        public static final int ID = 60 << 16 | 11;
    }

    record BasicConsume(
            String queue,
            String consumerTag,
            boolean noLocal,
            boolean noAck,
            boolean exclusive,
            boolean nowait,
            FieldTable arguments)
            implements Method {
        public static final int ID = 60 << 16 | 20;
    }

    record BasicConsumeOk(String consumerTag) implements Method {
        public static final int ID = 60 << 16 | 21;
    }

    record BasicCancel(String consumerTag, boolean nowait) implements Method {
        public static final int ID = 60 << 16 | 30;
    }

    record BasicCancelOk(String consumerTag) implements Method {
        public static final int ID = 60 << 16 | 31;
    }

    record BasicPublish(String exchange, String routingKey, boolean mandatory, boolean immediate) implements Method {
        public static final int ID = 60 << 16 | 40;
    }

    record BasicReturn(int replyCode, String replyText, String exchange, String routingKey) implements Method {
        public static final int ID = 60 << 16 | 50;
    }

    record BasicDeliver(String consumerTag, long deliveryTag, boolean redelivered, String exchange, String routingKey)
            implements Method {
        public static final int ID = 60 << 16 | 60;
    }

    record BasicGet(String queue, boolean noAck) implements Method {
        public static final int ID = 60 << 16 | 70;
    }

    record BasicGetOk(long deliveryTag, boolean redelivered, String exchange, String routingKey, long messageCount)
            implements Method {
        public static final int ID = 60 << 16 | 71;
    }

    record BasicGetEmpty() implements Method {
        public static final int ID = 60 << 16 | 72;
    }

    record BasicAck(long deliveryTag, boolean multiple) implements Method {
        public static final int ID = 60 << 16 | 80;

        @Override
        public int id() {
            return ID;
        }

        @Override
        public void writeArguments(ByteBuf out) {
            out.writeLong(deliveryTag);
            out.writeByte(bit(multiple, 0));
        }

        static BasicAck readArguments(ByteBuf in) {
            long deliveryTag = in.readLong();
            int bits = in.readUnsignedByte();
            return new BasicAck(deliveryTag, (bits & 1) != 0);
        }
    }

    record BasicReject(long deliveryTag, boolean requeue) implements Method {
        public static final int ID = 60 << 16 | 90;

        @Override
        public int id() {
            return ID;
        }

        @Override
        public void writeArguments(ByteBuf out) {
            out.writeLong(deliveryTag);
            out.writeByte(bit(requeue, 0));
        }

        static BasicReject readArguments(ByteBuf in) {
            long deliveryTag = in.readLong();
            int bits = in.readUnsignedByte();
            return new BasicReject(deliveryTag, (bits & 1) != 0);
        }
    }

    record BasicRecoverAsync(boolean requeue) implements Method {
        public static final int ID = 60 << 16 | 100;
    }

    record BasicRecover(boolean requeue) implements Method {
        public static final int ID = 60 << 16 | 110;
    }

    record BasicRecoverOk() implements Method {
        public static final int ID = 60 << 16 | 111;
    }

    record BasicNack(long deliveryTag, boolean multiple, boolean requeue) implements Method {
        public static final int ID = 60 << 16 | 120;

        @Override
        public int id() {
            return ID;
        }

        @Override
        public void writeArguments(ByteBuf out) {
            out.writeLong(deliveryTag);
            out.writeByte(bit(multiple, 0) | bit(requeue, 1));
        }

        static BasicNack readArguments(ByteBuf in) {
            long deliveryTag = in.readLong();
            int bits = in.readUnsignedByte();
            return new BasicNack(deliveryTag, (bits & 1) != 0, (bits & 2) != 0);
        }
    }

    record ConfirmSelect(boolean nowait) implements Method {
        public static final int ID = 85 << 16 | 10;
    }

    record ConfirmSelectOk() implements Method {
        public static final int ID = 85 << 16 | 11;
    }

    record TxSelect() implements Method {
        public static final int ID = 90 << 16 | 10;
    }

    record TxSelectOk() implements Method {
        public static final int ID = 90 << 16 | 11;
    }

    record TxCommit() implements Method {
        public static final int ID = 90 << 16 | 20;
    }

    record TxCommitOk() implements Method {
        public static final int ID = 90 << 16 | 21;
    }

    record TxRollback() implements Method {
        public static final int ID = 90 << 16 | 30;
    }

    record TxRollbackOk() implements Method {
        public static final int ID = 90 << 16 | 31;
    }
}
