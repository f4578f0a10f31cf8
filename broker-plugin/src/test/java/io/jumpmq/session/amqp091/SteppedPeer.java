package io.jumpmq.session.amqp091;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.FrameReader;
import io.jumpmq.session.ConnectionSettings;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import org.jspecify.annotations.Nullable;

/** Connects a {@link ScriptedConversation} to a {@link SteppedBroker}. */
final class SteppedPeer implements ScriptedConversation.Peer {
    private final SteppedBroker broker;
    private final SteppedClient client;
    private final FrameReader reader = new FrameReader(0);

    SteppedPeer(SteppedBroker broker) {
        this.broker = broker;
        this.client = broker.connect(ConnectionSettings.DEFAULT);
    }

    @Override
    public void send(byte[] bytes) {
        client.receive(bytes);
    }

    @Override
    public byte @Nullable [] next() {
        ByteBuf in = client.written();
        int start = in.readerIndex();
        if (in.readableBytes() >= 8 && in.getByte(start) == 'A') {
            return ByteBufUtil.getBytes(in.readSlice(8));
        }
        if (!reader.next(in)) {
            assertThat(in.readableBytes()).as("half a frame").isZero();
            return null;
        }
        return ByteBufUtil.getBytes(in, start, in.readerIndex() - start);
    }

    @Override
    public byte @Nullable [] pending() {
        return next();
    }

    @Override
    public boolean isClosed() {
        return client.isClosed();
    }

    @Override
    public void advance(long millis) {
        broker.advance(millis);
    }

    @Override
    public void hangUp() {
        client.hangUp();
    }
}
