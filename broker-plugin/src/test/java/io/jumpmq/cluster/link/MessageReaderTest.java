package io.jumpmq.cluster.link;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.Message;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.value.MessageProperties;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.List;
import org.junit.jupiter.api.Test;

class MessageReaderTest {
    private final ByteBuf wire = Unpooled.buffer();
    private final MessageWriter writer = new MessageWriter();
    private final MessageReader reader = new MessageReader(List.of(BasicFormat.INSTANCE));

    private static Message message() {
        return BasicFormat.INSTANCE.message("", new byte[0], MessageProperties.NONE, new byte[1 << 20]);
    }

    private Message pass(Message message) {
        writer.write(wire, message);
        return reader.read(wire);
    }

    @Test
    void exactlyTheCopiesThatHaveTheSameArrayShareTheirBody() {
        Message broadcast = message();

        Message first = pass(broadcast);
        Message second = pass(broadcast);
        Message third = pass(broadcast.with("other", new byte[] {1}, broadcast.header()));

        assertThat(first.sharedBody()).isNull();
        assertThat(third.body()).isSameAs(second.body());
        assertThat(third.sharedBody()).isNotNull().isSameAs(second.sharedBody());
        assertThat(third.exchange()).isEqualTo("other");
        assertThat(pass(message()).sharedBody()).isNull();
    }

    @Test
    void equalCopiesOfAKeptBodyAreOneMessage() {
        Message broadcast = message();
        pass(broadcast);

        Message kept = pass(broadcast);

        assertThat(pass(broadcast)).isSameAs(kept);
        assertThat(pass(broadcast.with("", new byte[] {1}, broadcast.header())).routingKey())
                .containsExactly(1);
    }
}
