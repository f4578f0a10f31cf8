package io.jumpmq.session.amqp10.message;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.backlog.RemainingTtl;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.session.amqp10.types.MapSection;
import io.jumpmq.session.amqp10.types.TypeCode;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import org.junit.jupiter.api.Test;

class Amqp10HeaderTest {
    private static final int FIXED_BYTES = 6;

    @Test
    void anApplicationPropertyIsNotTakenForTheRemainingTtl() {
        MapSection properties = new MapSection();
        properties.symbol("x-jumpmq-ttl").writeByte(TypeCode.INT).writeInt(0);
        ByteBuf encoded = Unpooled.buffer().writeZero(FIXED_BYTES);
        properties.write(Sections.APPLICATION_PROPERTIES, encoded);
        Message message = new Message("", new byte[0], new Amqp10Header(ByteBufUtil.getBytes(encoded)), new byte[0]);

        assertThat(RemainingTtl.of(message)).isEqualTo(QueueEntry.NEVER);
        assertThat(RemainingTtl.of(RemainingTtl.attach(message, 500))).isEqualTo(500);
    }
}
