package io.jumpmq.amqp;

import static io.jumpmq.amqp.ArgumentType.BINARY;
import static io.jumpmq.amqp.ArgumentType.BITS;
import static io.jumpmq.amqp.ArgumentType.LONG;
import static io.jumpmq.amqp.ArgumentType.LONGLONG;
import static io.jumpmq.amqp.ArgumentType.LONGSTR;
import static io.jumpmq.amqp.ArgumentType.OCTET;
import static io.jumpmq.amqp.ArgumentType.RESERVED_BIT;
import static io.jumpmq.amqp.ArgumentType.RESERVED_LONGSTR;
import static io.jumpmq.amqp.ArgumentType.RESERVED_SHORT;
import static io.jumpmq.amqp.ArgumentType.RESERVED_SHORTSTR;
import static io.jumpmq.amqp.ArgumentType.SHORT;
import static io.jumpmq.amqp.ArgumentType.SHORTSTR;
import static io.jumpmq.amqp.ArgumentType.TABLE;

import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** The wire types of the arguments of each {@link Method} that does not encode itself. */
final class MethodTable {
    private static final Map<Integer, MethodCodec> BY_ID = new HashMap<>();
    private static final Map<Class<?>, MethodCodec> BY_CLASS = new HashMap<>();

    static {
        add(Method.ConnectionStart.class, OCTET, OCTET, TABLE, LONGSTR, LONGSTR);
        add(Method.ConnectionStartOk.class, TABLE, SHORTSTR, BINARY, SHORTSTR);
        add(Method.ConnectionSecure.class, BINARY);
        add(Method.ConnectionSecureOk.class, BINARY);
        add(Method.ConnectionTune.class, SHORT, LONG, SHORT);
        add(Method.ConnectionTuneOk.class, SHORT, LONG, SHORT);
        add(Method.ConnectionOpen.class, SHORTSTR, RESERVED_SHORTSTR, RESERVED_BIT);
        add(Method.ConnectionOpenOk.class, RESERVED_SHORTSTR);
        add(Method.ConnectionClose.class, SHORT, SHORTSTR, SHORT, SHORT);
        add(Method.ConnectionCloseOk.class);
        add(Method.ConnectionBlocked.class, SHORTSTR);
        add(Method.ConnectionUnblocked.class);
        add(Method.ConnectionUpdateSecret.class, BINARY, SHORTSTR);
        add(Method.ConnectionUpdateSecretOk.class);

        add(Method.ChannelOpen.class, RESERVED_SHORTSTR);
        add(Method.ChannelOpenOk.class, RESERVED_LONGSTR);
        add(Method.ChannelFlow.class, BITS);
        add(Method.ChannelFlowOk.class, BITS);
        add(Method.ChannelClose.class, SHORT, SHORTSTR, SHORT, SHORT);
        add(Method.ChannelCloseOk.class);

        add(Method.AccessRequest.class, SHORTSTR, BITS);
        add(Method.AccessRequestOk.class, SHORT);

        add(Method.ExchangeDeclare.class, RESERVED_SHORT, SHORTSTR, SHORTSTR, BITS, TABLE);
        add(Method.ExchangeDeclareOk.class);
        add(Method.ExchangeDelete.class, RESERVED_SHORT, SHORTSTR, BITS);
        add(Method.ExchangeDeleteOk.class);
        add(Method.ExchangeBind.class, RESERVED_SHORT, SHORTSTR, SHORTSTR, SHORTSTR, BITS, TABLE);
        add(Method.ExchangeBindOk.class);
        add(Method.ExchangeUnbind.class, RESERVED_SHORT, SHORTSTR, SHORTSTR, SHORTSTR, BITS, TABLE);
        add(Method.ExchangeUnbindOk.class);

        add(Method.QueueDeclare.class, RESERVED_SHORT, SHORTSTR, BITS, TABLE);
        add(Method.QueueDeclareOk.class, SHORTSTR, LONG, LONG);
        add(Method.QueueBind.class, RESERVED_SHORT, SHORTSTR, SHORTSTR, SHORTSTR, BITS, TABLE);
        add(Method.QueueBindOk.class);
        add(Method.QueuePurge.class, RESERVED_SHORT, SHORTSTR, BITS);
        add(Method.QueuePurgeOk.class, LONG);
        add(Method.QueueDelete.class, RESERVED_SHORT, SHORTSTR, BITS);
        add(Method.QueueDeleteOk.class, LONG);
        add(Method.QueueUnbind.class, RESERVED_SHORT, SHORTSTR, SHORTSTR, SHORTSTR, TABLE);
        add(Method.QueueUnbindOk.class);

        add(Method.BasicQos.class, LONG, SHORT, BITS);
        add(Method.BasicQosOk.class);
        add(Method.BasicConsume.class, RESERVED_SHORT, SHORTSTR, SHORTSTR, BITS, TABLE);
        add(Method.BasicConsumeOk.class, SHORTSTR);
        add(Method.BasicCancel.class, SHORTSTR, BITS);
        add(Method.BasicCancelOk.class, SHORTSTR);
        add(Method.BasicPublish.class, RESERVED_SHORT, SHORTSTR, SHORTSTR, BITS);
        add(Method.BasicReturn.class, SHORT, SHORTSTR, SHORTSTR, SHORTSTR);
        add(Method.BasicDeliver.class, SHORTSTR, LONGLONG, BITS, SHORTSTR, SHORTSTR);
        add(Method.BasicGet.class, RESERVED_SHORT, SHORTSTR, BITS);
        add(Method.BasicGetOk.class, LONGLONG, BITS, SHORTSTR, SHORTSTR, LONG);
        add(Method.BasicGetEmpty.class, RESERVED_SHORTSTR);
        add(Method.BasicRecoverAsync.class, BITS);
        add(Method.BasicRecover.class, BITS);
        add(Method.BasicRecoverOk.class);

        add(Method.ConfirmSelect.class, BITS);
        add(Method.ConfirmSelectOk.class);

        add(Method.TxSelect.class);
        add(Method.TxSelectOk.class);
        add(Method.TxCommit.class);
        add(Method.TxCommitOk.class);
        add(Method.TxRollback.class);
        add(Method.TxRollbackOk.class);
    }

    private MethodTable() {}

    private static void add(Class<? extends Method> type, ArgumentType... layout) {
        MethodCodec codec = new MethodCodec(type, List.of(layout));
        BY_ID.put(codec.id(), codec);
        BY_CLASS.put(type, codec);
    }

    static MethodCodec codec(Method method) {
        return Objects.requireNonNull(BY_CLASS.get(method.getClass()));
    }

    static MethodCodec codec(int id) {
        MethodCodec codec = BY_ID.get(id);
        if (codec == null) {
            throw new AmqpException(ReplyCode.NOT_IMPLEMENTED, "unknown method " + (id >>> 16) + "." + (id & 0xffff));
        }
        return codec;
    }
}
