package io.jumpmq.session.amqp091;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ShortString;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import org.junit.jupiter.api.Test;

class PublishArgumentsTest {
    private final PublishArguments arguments = new PublishArguments();

    private static ByteBuf encoded(String exchange, String key, int flags) {
        ByteBuf out = Unpooled.buffer().writeShort(0);
        ShortString.write(out, exchange);
        ShortString.write(out, key);
        return out.writeByte(flags);
    }

    private void read(ByteBuf in) {
        arguments.read(in, 0, in.readableBytes());
    }

    @Test
    void aShortExchangeNameOrKeyKeepsNoBytesOfThePreviousLongerOne() {
        read(encoded("e".repeat(255), "k".repeat(255), 1));
        assertThat(arguments.exchange()).asString(UTF_8).isEqualTo("e".repeat(255));
        assertThat(arguments.routingKey()).asString(UTF_8).isEqualTo("k".repeat(255));
        assertThat(arguments.isMandatory()).isTrue();
        assertThat(arguments.isImmediate()).isFalse();

        read(encoded("", "k", 2));
        assertThat(arguments.exchange()).isEmpty();
        assertThat(arguments.routingKey()).asString(UTF_8).isEqualTo("k");
        assertThat(arguments.isMandatory()).isFalse();
        assertThat(arguments.isImmediate()).isTrue();
    }

    @Test
    void aRepeatedNameReusesItsByteArrayAndANewNameLeavesTheOldArrayIntact() {
        read(encoded("orders", "a", 0));
        byte[] exchange = arguments.exchange();
        byte[] key = arguments.routingKey();
        read(encoded("orders", "b", 0));
        assertThat(arguments.exchange()).isSameAs(exchange);
        assertThat(key).asString(UTF_8).isEqualTo("a");
    }

    @Test
    void tooFewOrTooManyBytesAreRefused() {
        ByteBuf whole = encoded("orders", "key", 0);
        int exact = whole.readableBytes();
        read(whole);
        whole.writeZero(600);
        for (int length = 0; length <= whole.readableBytes(); length++) {
            if (length != exact) {
                ByteBuf wrong = whole.slice(0, length);
                assertThatThrownBy(() -> read(wrong))
                        .as("%d bytes", length)
                        .isInstanceOf(AmqpException.class)
                        .hasMessageContaining("cannot decode");
            }
        }
    }
}
