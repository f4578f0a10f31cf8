package io.jumpmq.session.amqp10;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.flow.ConnectionMemory;
import io.jumpmq.session.amqp10.message.Sections;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import org.apache.qpid.proton.amqp.UnsignedInteger;
import org.apache.qpid.proton.amqp.messaging.Accepted;
import org.apache.qpid.proton.amqp.transport.Disposition;
import org.apache.qpid.proton.amqp.transport.Role;
import org.apache.qpid.proton.amqp.transport.Transfer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Large messages in both directions, with clients that are slow or do not read. */
class BuffersTest {
    private static final int FRAME_BYTES = 100_000;
    private static final int FRAMES = 30;

    /** One message of {@link #FRAMES} transfers, over the link with the handle 9. */
    private static final class Upload {
        private final Amqp10Conversation talk;
        private final Transfer transfer;
        private int sent;

        Upload(Amqp10Conversation talk) {
            this.talk = talk;
            talk.fill(0);
            this.transfer = talk.transfer(9);
        }

        boolean isDone() {
            return sent == FRAMES;
        }

        void sendFrame() {
            byte[] payload = new byte[FRAME_BYTES];
            if (sent == 0) {
                Unpooled.wrappedBuffer(payload)
                        .clear()
                        .writeBytes(new byte[] {0, 0x53, Sections.DATA, (byte) 0xb0})
                        .writeInt(FRAMES * FRAME_BYTES - 8);
            }
            transfer.setMore(++sent < FRAMES);
            talk.say(0, transfer, payload);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 10_000})
    void aDispositionIsReadWhileItsDeliveryIsUnread(int firstWindow) throws Exception {
        Amqp10Conversation talk = new Amqp10Conversation();
        Upload upload = new Upload(talk);
        while (!upload.isDone()) {
            upload.sendFrame();
        }
        talk.say(FrameClient.consumer(0, Amqp10Conversation.QUEUE, false));
        talk.client.stopReading();
        talk.client.say(Amqp10Conversation.credit(Amqp10Conversation.window(0, firstWindow), 0, 1));
        talk.node.settle();
        talk.client.say(Amqp10Conversation.window(0, 10_000));
        talk.node.settle();
        assertThat(talk.client.unwrittenBytes()).isGreaterThan((long) FRAMES * FRAME_BYTES);

        Disposition accept = new Disposition();
        accept.setRole(Role.RECEIVER);
        accept.setFirst(UnsignedInteger.ZERO);
        accept.setSettled(true);
        accept.setState(Accepted.getInstance());
        talk.client.say(accept);
        talk.node.settle();
        assertThat(talk.queue().unacknowledged()).isZero();
    }

    private static long takeAllBut(long freeBytes, ConnectionMemory memory) {
        long takenBytes = memory.limitBytes() / 4 * 9 - freeBytes;
        memory.input().open().hold(takenBytes);
        return takenBytes;
    }

    @Test
    void largeUploadsThatWaitForMemoryDoNotBlockASmallerOne() throws Exception {
        Amqp10Conversation first = new Amqp10Conversation();
        takeAllBut(3L * FRAMES * FRAME_BYTES, first.node.broker().memory().connections());
        List<Upload> uploads = new ArrayList<>();
        for (int id = 2; id < 7; id++) {
            uploads.add(new Upload(new Amqp10Conversation(first.node, id)));
        }
        for (int frame = 1; frame < FRAMES; frame++) {
            uploads.stream().filter(upload -> !upload.talk.client.isPaused()).forEach(Upload::sendFrame);
        }
        assertThat(uploads).anyMatch(upload -> upload.talk.client.isPaused());

        Upload smaller = new Upload(first);
        for (int frame = 0; frame < 5; frame++) {
            smaller.sendFrame();
            assertThat(first.client.isPaused()).isFalse();
        }
    }

    @Test
    void uploadsThatExceedTheMemoryAllFinish() throws Exception {
        Amqp10Conversation first = new Amqp10Conversation();
        ConnectionMemory memory = first.node.broker().memory().connections();
        long freeBytes = 3L * FRAMES * FRAME_BYTES;
        long takenBytes = takeAllBut(freeBytes, memory);
        List<Upload> uploads = new ArrayList<>();
        for (int id = 2; id < 14; id++) {
            uploads.add(new Upload(new Amqp10Conversation(first.node, id)));
        }
        for (int second = 0; !uploads.stream().allMatch(Upload::isDone); second++) {
            assertThat(second).isLessThan(uploads.size() * FRAMES);
            for (Upload upload : uploads) {
                if (!upload.isDone() && !upload.talk.client.isPaused()) {
                    upload.sendFrame();
                }
                upload.talk.client.tick();
            }
            first.node.advance(1_000);
            assertThat(memory.heldBytes() - takenBytes).isLessThan(2 * freeBytes);
        }
        assertThat(first.queue().ready()).isEqualTo(uploads.size());
    }
}
