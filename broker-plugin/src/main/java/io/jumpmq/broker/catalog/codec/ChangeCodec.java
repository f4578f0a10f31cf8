package io.jumpmq.broker.catalog.codec;

import static io.jumpmq.broker.catalog.codec.FieldCodecs.nullable;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.TenantOverride;
import io.jumpmq.broker.catalog.codec.FieldCodecs.StoredTopicPermission;
import io.jumpmq.broker.catalog.replica.QueueMove;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.catalog.replica.ReplicaSet.Candidate;
import io.jumpmq.broker.node.ConnectionId;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.ReplyCode;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Changes as bytes, for the journal and for snapshots: a tag, then the record's components in order. Everything that
 * was ever recorded must stay readable, so a tag's format can only gain optional fields at its end; any other
 * difference needs a new tag.
 */
public final class ChangeCodec {
    /** Records from before nodes had ids do not store the node on which an object was declared. */
    private static final Codec<Incarnation> NO_HOME = new Codec<>((out, home) -> {}, in -> Incarnation.UNKNOWN);

    /** Records from before nodes had ids store an exclusive queue's owner as a bare connection number; 0 means none. */
    private static final Codec<@Nullable ConnectionId> OLD_OWNER = FieldCodecs.LONG.map(
            number -> number == 0 ? null : new ConnectionId(Incarnation.UNKNOWN, number),
            owner -> owner == null ? 0 : owner.number());

    /** A last field that older records lack. It is omitted when empty. */
    private static final Codec<String> TRAILING_TEXT = new Codec<>(
            (out, text) -> {
                if (!text.isEmpty()) {
                    FieldCodecs.TEXT.write(out, text);
                }
            },
            in -> in.isReadable() ? FieldCodecs.TEXT.read(in) : "");

    /** A last field that older records lack. It is omitted when false, so a flag after it must then be false too. */
    private static final Codec<Boolean> TRAILING_FLAG = new Codec<>(
            (out, flag) -> {
                if (flag) {
                    out.writeBoolean(true);
                }
            },
            in -> in.isReadable() && in.readBoolean());

    /**
     * A last field that older records lack. It is omitted when empty. It follows two flags that may be omitted too, so it
     * begins with two zeros, which stand for those, and a one.
     */
    private static final Codec<FieldTable> TRAILING_TEXTS = new Codec<>(
            (out, texts) -> {
                if (!texts.isEmpty()) {
                    FieldCodecs.TABLE.write(out.writeShort(0).writeBoolean(true), texts);
                }
            },
            in -> {
                while (in.isReadable()) {
                    if (in.readBoolean()) {
                        return FieldCodecs.TABLE.read(in);
                    }
                }
                return FieldTable.EMPTY;
            });

    private static final Codec<Change.TopicPermissionSet> TOPIC_PERMISSION = StoredTopicPermission.CODEC.map(
            set -> new Change.TopicPermissionSet(set.vhost(), set.user(), set.exchange(), set.permission()),
            set -> new StoredTopicPermission(set.vhost(), set.user(), set.exchange(), set.permission()));

    /** A last field that older records lack. It is omitted when empty. */
    private static final Codec<List<Candidate>> TRAILING_CANDIDATES =
            trailing(FieldCodecs.listOf(RecordCodec.of(Candidate.class)));

    /**
     * An optional node id at the end of an encoded replica set, omitted when null. It follows the optional list of
     * candidates and begins with a zero, so that older releases read it as an empty list if that list is omitted.
     */
    private static final Codec<@Nullable NodeId> TRAILING_NODE = trailingNode(RecordCodec.of(NodeId.class));

    private static final Codec<ReplicaSet> REPLICA_SET = RecordCodec.of(
            ReplicaSet.class,
            Map.of(
                    "successor",
                    nullable(NodeId.class),
                    "leaving",
                    nullable(NodeId.class),
                    "candidates",
                    TRAILING_CANDIDATES,
                    "preferred",
                    TRAILING_NODE));

    private static final TaggedCodec<Change> CHANGES = new TaggedCodec<Change>()
            .addReadOnly(
                    1, RecordCodec.of(Change.ExchangeDeclared.class, Map.of("home", NO_HOME, "seeded", TRAILING_FLAG)))
            .add(2, Change.ExchangeDeleted.class)
            .addReadOnly(
                    3,
                    RecordCodec.of(
                            Change.QueueDeclared.class,
                            Map.of(
                                    "home",
                                    NO_HOME,
                                    "owner",
                                    OLD_OWNER,
                                    "elastic",
                                    TRAILING_FLAG,
                                    "tenants",
                                    TRAILING_FLAG,
                                    "texts",
                                    TRAILING_TEXTS)))
            .add(4, Change.QueueDeleted.class)
            .add(5, Change.BindingAdded.class)
            .add(6, Change.BindingRemoved.class)
            .add(7, Change.VhostCreated.class, Map.of("defaultQueueType", TRAILING_TEXT))
            .add(8, Change.VhostDeleted.class)
            .add(9, Change.VhostLimitsSet.class)
            .add(10, Change.UserPut.class)
            .add(11, Change.UserDeleted.class)
            .add(12, Change.PermissionSet.class)
            .add(13, Change.PermissionCleared.class)
            .add(14, Change.PolicySet.class, Map.of("policy", PolicyCodec.IN_CHANGE))
            .add(15, Change.PolicyDeleted.class)
            .add(16, Change.RingRestored.class)
            .add(20, Change.TopicPermissionSet.class, TOPIC_PERMISSION)
            .add(21, Change.TopicPermissionCleared.class)
            .add(22, Change.UserLimitsSet.class)
            .add(23, Change.GlobalParameterSet.class)
            .add(24, Change.GlobalParameterCleared.class)
            .add(25, Change.RingNoted.class)
            .add(
                    26,
                    Change.QueueDeclared.class,
                    Map.of(
                            "owner",
                            nullable(ConnectionId.class),
                            "elastic",
                            TRAILING_FLAG,
                            "tenants",
                            TRAILING_FLAG,
                            "texts",
                            TRAILING_TEXTS))
            .add(27, Change.ExchangeDeclared.class, Map.of("seeded", TRAILING_FLAG))
            .add(28, Change.NodeStarted.class)
            .add(29, Change.QueueIdsReserved.class)
            .add(30, Change.WeightsSet.class)
            .add(31, Change.ClusterFounded.class)
            .add(32, Change.MemberPut.class)
            .add(33, Change.MemberRemoved.class)
            .add(34, Change.CatalogVersionRaised.class)
            .add(35, Change.LogApplied.class)
            .add(36, Change.RequestDecided.class, Map.of("refusal", nullable(Change.Refusal.class)))
            .add(37, Change.QueuePlaced.class, Map.of("move", nullable(QueueMove.class)))
            .add(38, Change.Diverged.class)
            .add(39, Change.ConnectionEvicted.class)
            .add(40, Change.EvictionCompleted.class)
            .add(41, Change.ReplicasChanged.class, Map.of("replicas", REPLICA_SET))
            .add(42, Change.AvailabilityChanged.class)
            .add(
                    43,
                    Change.OverridesSet.class,
                    Map.of("tenants", trailing(FieldCodecs.listOf(RecordCodec.of(TenantOverride.class)))))
            .add(44, Change.LeaderElected.class)
            .add(45, Change.NodeTagged.class)
            .add(60, Change.VhostProtectionSet.class)
            .add(70, Change.WaitBegun.class)
            .add(71, Change.WaitEnded.class)
            .add(72, Change.QueueEpochRaised.class)
            .add(73, Change.WaitsBegun.class)
            .add(74, Change.WaitsEnded.class)
            .add(75, Change.OrderLost.class)
            .add(76, Change.RetirementSet.class)
            .add(77, Change.RetirementEnded.class)
            .add(80, Change.ShovelSet.class)
            .add(81, Change.ShovelDeleted.class)
            .add(82, Change.QueueChanged.class)
            .add(85, Change.OperatorWeightSet.class)
            .add(86, Change.OperatorWeightRemoved.class)
            .add(87, Change.AuthoredWeightSet.class)
            .add(88, Change.AuthoredWeightRemoved.class)
            .add(89, Change.ExchangeRedeclared.class)
            .addReadOnly(50, FieldCodecs.retired(32, new Change.QueueIdsReserved(0)));

    private ChangeCodec() {}

    private static <T> Codec<List<T>> trailing(Codec<List<T>> list) {
        return new Codec<>(
                (out, items) -> {
                    if (!items.isEmpty()) {
                        list.write(out.writeBoolean(true), items);
                    }
                },
                in -> in.isReadable() && in.getBoolean(in.readerIndex()) ? list.read(in.skipBytes(1)) : List.of());
    }

    private static Codec<@Nullable NodeId> trailingNode(Codec<NodeId> id) {
        return new Codec<@Nullable NodeId>(
                (out, node) -> {
                    if (node != null) {
                        id.write(out.writeByte(0).writeBoolean(true), node);
                    }
                },
                in -> in.isReadable() && TRAILING_FLAG.read(in.skipBytes(1)) ? id.read(in) : null);
    }

    /** The bytes of a change. */
    public static byte[] encode(Change change) {
        return CHANGES.encode(change);
    }

    /**
     * The change that these bytes begin with.
     *
     * @return null if they are damaged, or this version does not know their tag
     */
    public static @Nullable Change decode(ByteBuffer bytes) {
        return CHANGES.decode(Unpooled.wrappedBuffer(bytes));
    }

    /**
     * Checks that a change can be recorded: it fits into {@value Change#MAX_BYTES} bytes, and its texts are valid
     * Unicode.
     *
     * @throws AmqpException PRECONDITION_FAILED if it cannot
     */
    public static void require(Change change) {
        if (change instanceof Change.ReplicasChanged) {
            // The change is small, and its queue's name was checked on declaration. Skipping the check speeds up a
            // failover, which creates thousands of these.
            return;
        }
        int bytes = encode(change).length;
        if (bytes > Change.MAX_BYTES) {
            throw new AmqpException(
                    ReplyCode.PRECONDITION_FAILED,
                    (change instanceof Change.RingRestored ? "a ring" : "a definition") + " of " + bytes
                            + " bytes is too large to store; the limit is " + Change.MAX_BYTES);
        }
    }
}
