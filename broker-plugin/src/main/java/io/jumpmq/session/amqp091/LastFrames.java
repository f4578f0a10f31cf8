package io.jumpmq.session.amqp091;

import io.jumpmq.amqp.Method;
import io.jumpmq.session.PublishGate;
import io.jumpmq.value.AmqpException;
import io.netty.buffer.ByteBuf;
import java.util.HashMap;
import java.util.Map;

/**
 * Recovers the messages from the frames that were still undecoded when a socket closed, so that they can still be
 * published (see {@link PublishGate#stop}). Methods other than basic.publish are skipped. After a skipped method that
 * could change what a publish means, such as tx.select or queue.bind, the channel's later messages are counted as
 * dropped instead.
 */
final class LastFrames {
    private static final int BASIC_CLASS = Method.BasicPublish.ID >>> 16;

    private final PublishGate gate;

    /** The channels whose messages can still be recovered, by number. */
    private final Map<Integer, ChannelMachine> channels;

    LastFrames(PublishGate gate, Map<Integer, ChannelMachine> channels) {
        this.gate = gate;
        this.channels = new HashMap<>(channels);
        this.channels.values().removeIf(channel -> !channel.isOpen());
    }

    void read(InboundFrames frames, ByteBuf in) {
        try {
            while (frames.next(in) && frames.methodId() != Method.ConnectionClose.ID) {
                frames.requireKnown();
                take(frames);
            }
        } catch (AmqpException malformed) {
            in.skipBytes(in.readableBytes()); // The start of the next frame is unknown.
        }
    }

    /** How many messages have begun and are not complete. */
    long incomplete() {
        return channels.values().stream().filter(ChannelMachine::isReceiving).count();
    }

    private void take(InboundFrames frame) {
        ChannelMachine channel = channels.get(frame.channel());
        int methodId = frame.methodId();
        boolean isPublish = methodId == Method.BasicPublish.ID;
        if (channel == null) {
            gate.countDropped(isPublish ? 1 : 0);
        } else if (isPublish || !frame.isMethod()) {
            try {
                channel.onFrame(frame);
            } catch (AmqpException refused) {
                gate.countDropped(1);
                channels.remove(frame.channel());
            }
        } else if (methodId >>> 16 != BASIC_CLASS && methodId != Method.ConfirmSelect.ID) {
            channels.remove(frame.channel());
        }
    }
}
