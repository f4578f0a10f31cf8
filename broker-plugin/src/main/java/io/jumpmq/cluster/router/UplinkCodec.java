package io.jumpmq.cluster.router;

import io.jumpmq.broker.Load;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.StaleEpochException;
import io.jumpmq.broker.catalog.codec.ChangeCodec;
import io.jumpmq.broker.catalog.codec.Codec;
import io.jumpmq.broker.catalog.codec.CommandCodec;
import io.jumpmq.broker.catalog.log.CatalogLog.Outcome;
import io.jumpmq.broker.cluster.MemberState;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.cluster.link.LoadCodec;
import io.jumpmq.cluster.link.Rpc;
import io.jumpmq.cluster.link.Wire;
import io.jumpmq.cluster.link.WireCodecs;
import io.jumpmq.gossip.Member;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.LimitException;
import io.jumpmq.value.ReplyCode;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The messages between a router and a node. On an uplink, a request is its id, its kind, the router's log index and its
 * content. A response is the id, the entries or the snapshot that the router lacks, and its content.
 */
final class UplinkCodec {
    /** The size limit of a message, and so of the catalog's snapshot. It is below a lane's limit of unsent bytes. */
    static final int MAX_BYTES = 60 << 20;

    /** A request over {@link Rpc} for the cluster's id and its members. */
    static final byte INTRODUCE = 1;

    /** A request over {@link Rpc} for the applied log index of each router that is, or was, connected to the node. */
    static final byte REPORTS = 2;

    /**
     * The router's first request, with its gossip member record. It is answered with the number of its {@link
     * ConnectionLease} and the records of all gossip members.
     */
    static final byte HELLO = 3;

    /** Asks for the state of each node, and for its {@link Load} (connections and alarms). */
    static final byte SYNC = 4;

    /** Commands that take effect together; answered with one outcome. */
    static final byte PROPOSE = 5;

    /** Commands that take effect one by one; answered with their outcomes. */
    static final byte PROPOSE_EACH = 6;

    /** Waits for all nodes to apply the log; answered with the names of those that did not in time. */
    static final byte AWAIT_NODES = 7;

    /** Asks only for the entries that the router lacks. */
    static final byte CATCH_UP = 8;

    static final Codec<List<Change>> CHANGES = catalogRecords(ChangeCodec::encode, ChangeCodec::decode);
    static final Codec<List<Command>> COMMANDS = catalogRecords(CommandCodec::encode, CommandCodec::decode);
    static final Codec<Member> MEMBER = WireCodecs.record(Member.class);
    static final Codec<MemberState> NODE =
            WireCodecs.record(MemberState.class, Map.of("incarnation", WireCodecs.omitted(null)));

    private static final byte COMMITTED = 1;
    private static final byte REFUSED = 2;
    private static final byte NO_QUORUM = 3;
    private static final byte UNKNOWN = 4;

    // Two kinds of refusal that have their own codes, because the HTTP API and AMQP 1.0 report them differently from
    // other refusals.
    private static final byte STALE_EPOCH = 5;
    private static final byte OVER_LIMIT = 6;

    private UplinkCodec() {}

    private static <T> Codec<List<T>> catalogRecords(
            Function<T, byte[]> encode, Function<ByteBuffer, @Nullable T> decode) {
        return WireCodecs.listOf(WireCodecs.BYTES.map(bytes -> known(decode.apply(ByteBuffer.wrap(bytes))), encode));
    }

    private static <T> T known(@Nullable T decoded) {
        if (decoded == null) {
            throw new IllegalArgumentException("unknown catalog record: run the same release on routers and nodes");
        }
        return decoded;
    }

    static void writeOutcome(ByteBuf out, Outcome outcome) {
        AmqpException failure = outcome.failure();
        if (failure == null) {
            CHANGES.write(out.writeByte(COMMITTED), outcome.changes());
        } else if (outcome instanceof Outcome.NoQuorum none) {
            Wire.writeString(out.writeByte(NO_QUORUM), none.why());
        } else if (outcome instanceof Outcome.Unknown unknown) {
            Wire.writeString(out.writeByte(UNKNOWN), unknown.why());
        } else {
            out.writeByte(
                    failure instanceof StaleEpochException
                            ? STALE_EPOCH
                            : failure instanceof LimitException ? OVER_LIMIT : REFUSED);
            out.writeInt(outcome instanceof Outcome.Refused refused ? refused.index() : -1);
            Wire.writeString(out, failure.reply().name());
            Wire.writeString(out, String.valueOf(failure.getMessage()));
        }
    }

    static Outcome readOutcome(ByteBuf in) {
        return switch (in.readByte()) {
            case COMMITTED -> new Outcome.Committed(CHANGES.read(in));
            case NO_QUORUM -> new Outcome.NoQuorum(Wire.readString(in));
            case UNKNOWN -> new Outcome.Unknown(Wire.readString(in));
            case REFUSED -> readRefusal(in, AmqpException::new);
            case OVER_LIMIT -> readRefusal(in, LimitException::new);
            case STALE_EPOCH -> readRefusal(in, (reply, text) -> new StaleEpochException(text));
            default -> throw new IllegalArgumentException("unknown outcome");
        };
    }

    private static Outcome readRefusal(ByteBuf in, BiFunction<ReplyCode, String, AmqpException> reason) {
        return new Outcome.Refused(
                in.readInt(), reason.apply(ReplyCode.valueOf(Wire.readString(in)), Wire.readString(in)));
    }

    static void writeLoads(ByteBuf out, Map<NodeId, Load> loads) {
        out.writeInt(loads.size());
        loads.forEach((node, load) -> LoadCodec.write(Wire.writeUuid(out, node.value()), load));
    }

    static Map<NodeId, Load> readLoads(ByteBuf in) {
        Map<NodeId, Load> loads = new HashMap<>();
        for (int left = Wire.readCount(in); left > 0; left--) {
            loads.put(NodeId.of(in.readLong(), in.readLong()), LoadCodec.read(in));
        }
        return loads;
    }
}
