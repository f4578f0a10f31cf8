package io.jumpmq.broker.catalog.codec;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.codec.FieldCodecs.StoredTopicPermission;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Commands as bytes, for the cluster's log: a tag, then the record's components in order. The format of a tag never
 * changes; different fields need a new tag.
 */
public final class CommandCodec {
    private static final Codec<Command.SetTopicPermission> TOPIC_PERMISSION = StoredTopicPermission.CODEC.map(
            set -> new Command.SetTopicPermission(set.vhost(), set.user(), set.exchange(), set.permission()),
            set -> new StoredTopicPermission(set.vhost(), set.user(), set.exchange(), set.permission()));

    /** A last field that older nodes do not know. It is omitted when it has its default. */
    private static final Codec<Integer> TRAILING_GROUP_SIZE = new Codec<>(
            (out, size) -> {
                if (size != ReplicaSet.DEFAULT_SIZE) {
                    out.writeLong(size);
                }
            },
            in -> in.isReadable() ? Math.toIntExact(in.readLong()) : ReplicaSet.DEFAULT_SIZE);

    /** Another such field: one byte with the value 1 if it is true, and nothing otherwise. */
    private static final Codec<Boolean> TRAILING_MARK = new Codec<>(
            (out, isSet) -> {
                if (isSet) {
                    out.writeByte(1);
                }
            },
            in -> in.isReadable() && in.getByte(in.readerIndex()) == 1 && in.readBoolean());

    private static final TaggedCodec<Command> COMMANDS = new TaggedCodec<Command>()
            .add(1, Command.DeclareExchange.class, Map.of("ignoresSeed", TRAILING_MARK))
            .add(2, Command.DeleteExchange.class)
            .add(3, Command.DeclareQueue.class, Map.of("groupSize", TRAILING_GROUP_SIZE))
            .add(4, Command.DeleteQueue.class)
            .add(5, Command.Bind.class)
            .add(6, Command.Unbind.class)
            .add(7, Command.ReleaseConnection.class)
            .add(8, Command.ReleaseNode.class)
            .add(9, Command.CreateVhost.class)
            .add(10, Command.DeleteVhost.class)
            .add(11, Command.SetVhostLimits.class)
            .add(12, Command.PutUser.class)
            .add(13, Command.DeleteUser.class)
            .add(14, Command.SetPermission.class)
            .add(15, Command.ClearPermission.class)
            .add(16, Command.SetTopicPermission.class, TOPIC_PERMISSION)
            .add(17, Command.ClearTopicPermissions.class, Map.of("exchange", FieldCodecs.TEXT.nullable()))
            .add(18, Command.SetUserLimits.class)
            .add(19, Command.SetGlobalParameter.class)
            .add(20, Command.ClearGlobalParameter.class)
            .add(21, Command.SetPolicy.class)
            .add(22, Command.DeletePolicy.class)
            .add(23, Command.SetWeights.class)
            .add(24, Command.RestoreRing.class)
            .add(25, Command.AdmitMember.class)
            .add(26, Command.ForgetMember.class)
            .add(27, Command.MoveQueue.class)
            .add(28, Command.StepMove.class)
            .add(29, Command.EvictConnection.class)
            .add(30, Command.StopNode.class)
            .add(31, Command.DeleteLedQueue.class)
            .add(32, Command.ChangeReplicas.class)
            .add(33, Command.AddReplica.class)
            .add(34, Command.RemoveReplica.class)
            .add(35, Command.TransferLead.class)
            .add(36, Command.ForceLeader.class)
            .add(37, Command.RenewReplicas.class)
            .add(38, Command.ReportReach.class)
            .add(39, Command.DrainNode.class)
            .add(40, Command.SetMemberWeights.class)
            .add(41, Command.EvictQueue.class)
            .add(42, Command.TagNode.class)
            .addReadOnly(50, FieldCodecs.retired(32, new Command.ChangeReplicas(List.of())))
            .add(51, Command.ReportRestart.class)
            .add(60, Command.SetVhostProtection.class)
            .add(70, Command.EndWaits.class)
            .add(71, Command.ReleaseRing.class)
            .add(72, Command.RaiseQueueEpoch.class)
            .add(73, Command.TimeOutWaits.class)
            .add(74, Command.RecordLostOrder.class)
            .add(76, Command.RetireQueues.class)
            .add(77, Command.AdvanceRetirement.class)
            .add(78, Command.CancelRetirement.class)
            .add(79, Command.SetShovel.class)
            .add(80, Command.DeleteShovel.class)
            .add(81, Command.FinishShovel.class)
            .add(82, Command.RecordShovelOffset.class)
            .add(90, Command.OverrideTenants.class)
            .add(91, Command.ChangeQueue.class)
            .add(95, Command.PinWeights.class)
            .add(96, Command.UnpinWeight.class)
            .add(97, Command.RecordWeight.class)
            .add(98, Command.RedeclareExchange.class);

    private CommandCodec() {}

    /**
     * The bytes of a command.
     *
     * @throws io.jumpmq.value.AmqpException PRECONDITION_FAILED if one of its texts is not valid Unicode
     */
    public static byte[] encode(Command command) {
        return COMMANDS.encode(command);
    }

    /**
     * The command with exactly these bytes.
     *
     * @return null if they are damaged, or this version does not know their tag
     */
    public static @Nullable Command decode(ByteBuffer bytes) {
        ByteBuf in = Unpooled.wrappedBuffer(bytes);
        Command command = COMMANDS.decode(in);
        return in.isReadable() ? null : command;
    }
}
