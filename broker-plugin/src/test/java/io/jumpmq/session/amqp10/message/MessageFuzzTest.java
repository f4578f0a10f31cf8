package io.jumpmq.session.amqp10.message;

import static io.jumpmq.session.amqp10.message.TestMessages.read;
import static io.jumpmq.session.amqp10.message.TestMessages.sent;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.forward.DeadLetter;
import io.jumpmq.broker.queue.stored.DeathReason;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.LongString;
import io.jumpmq.value.MessageProperties;
import io.jumpmq.value.ReplyCode;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.apache.qpid.proton.Proton;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Random messages from seeds. Conversion must lose nothing, and no input may cause an unexpected exception. */
@Tag("slow")
class MessageFuzzTest {
    private static final byte[] KEY = "key".getBytes(UTF_8);
    private static final int LETTERS = 26;

    /** A round trip from 0-9-1 to 1.0 and back preserves every property and every header's type. */
    @Test
    void aRoundTripThroughAmqp10PreservesTheMessage() {
        for (long seed = 0; seed < 20_000; seed++) {
            Message message = new Chance(seed).message();
            Message there = message.in(Amqp10Format.INSTANCE);
            byte[] sent = sent(there, true, 0);
            Amqp10Format.Published again = read(sent);
            Message back = new Message("x", KEY, again.header(), again.body()).in(BasicFormat.INSTANCE);
            assertThat(back.header().properties())
                    .as("properties, seed %d", seed)
                    .isEqualTo(message.header().properties());
            assertThat(back.body()).as("body, seed %d", seed).isEqualTo(message.body());
            assertThat(isMessage(sent)).as("proton reads it, seed %d", seed).isTrue();
        }
    }

    /**
     * A corrupted message is either refused as malformed, or supports every operation that queues and clients perform
     * on it.
     */
    @Test
    void aCorruptedMessageIsRefusedOrFullyUsable() {
        int taken = 0;
        int changed = 30_000;
        for (long seed = 0; seed < changed; seed++) {
            Chance chance = new Chance(seed);
            byte[] bytes = chance.changed(sent(chance.message().in(Amqp10Format.INSTANCE), true, 0));
            try {
                taken += survives(bytes) ? 1 : 0;
            } catch (RuntimeException e) {
                throw new AssertionError("seed " + seed + ": " + HexFormat.of().formatHex(bytes), e);
            }
        }
        assertThat(taken).as("some are refused, some are not").isBetween(changed / 20, changed * 19 / 20);
    }

    private static boolean survives(byte[] bytes) {
        Amqp10Format.Published published;
        try {
            published = read(bytes);
        } catch (AmqpException e) {
            assertThat(e.reply()).isEqualTo(ReplyCode.SYNTAX_ERROR);
            return false;
        }
        Message message = new Message("x", KEY, published.header(), published.body());
        message.headers();
        message.messageId();
        message.correlationId();
        message.timestamp();
        Message letter = DeadLetter.of(message, DeathReason.EXPIRED, "q", "dlx", null, 0, 0)
                .message();
        for (Message each : List.of(message, letter)) {
            byte[] leaves = sent(each, true, 0);
            assertThat(read(leaves).body()).isEqualTo(each.body());
            Message theirs = each.in(BasicFormat.INSTANCE);
            theirs.header().properties();
            read(sent(theirs.in(Amqp10Format.INSTANCE), true, 0));
        }
        return true;
    }

    private static boolean isMessage(byte[] bytes) {
        try {
            Proton.message().decode(bytes, 0, bytes.length);
            return true;
        } catch (RuntimeException e) {
            return false;
        }
    }

    /** Generates random values from one seed. */
    private static final class Chance {
        private final SplittableRandom random;

        Chance(long seed) {
            random = new SplittableRandom(seed);
        }

        /** Corrupts bytes by changing some, or by removing or repeating a part. */
        byte[] changed(byte[] bytes) {
            int from = random.nextInt(bytes.length);
            int to = Math.min(bytes.length, from + random.nextInt(8));
            switch (random.nextInt(4)) {
                case 0 -> {
                    return join(Arrays.copyOf(bytes, to), Arrays.copyOfRange(bytes, from, bytes.length));
                }
                case 1 -> {
                    return join(Arrays.copyOf(bytes, from), Arrays.copyOfRange(bytes, to, bytes.length));
                }
                default -> {
                    for (int i = random.nextInt(3); i >= 0; i--) {
                        bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
                    }
                    return bytes;
                }
            }
        }

        private static byte[] join(byte[] first, byte[] second) {
            byte[] all = Arrays.copyOf(first, first.length + second.length);
            System.arraycopy(second, 0, all, first.length, second.length);
            return all;
        }

        /** A random AMQP 0-9-1 message. */
        Message message() {
            FieldTable headers = table(3, true);
            MessageProperties properties = new MessageProperties(
                    maybe(word(40)),
                    maybe(word(10)),
                    headers.isEmpty() ? null : headers,
                    1 + random.nextInt(2),
                    maybe(random.nextInt(256)),
                    maybe(id()),
                    maybe(word(200) + "/%+ \u00e4"),
                    maybe(String.valueOf(random.nextLong(1L << Integer.SIZE))),
                    maybe(id()),
                    maybe(random.nextLong(1L << 40)),
                    maybe(word(20)),
                    maybe(word(20)),
                    maybe(word(200)),
                    null);
            byte[] body = new byte[random.nextInt(300)];
            random.nextBytes(body);
            return BasicFormat.INSTANCE.message("x", KEY, properties, body);
        }

        private <T> @Nullable T maybe(T value) {
            return random.nextBoolean() ? value : null;
        }

        private String word(int max) {
            StringBuilder word = new StringBuilder();
            for (int i = random.nextInt(max); i >= 0; i--) {
                word.append((char) ('a' + random.nextInt(LETTERS)));
            }
            return word.toString();
        }

        private String id() {
            return random.nextBoolean()
                    ? word(250)
                    : "urn:uuid:" + new java.util.UUID(random.nextLong(), random.nextLong());
        }

        /**
         * A random table. At the top level of headers, only names that begin with {@code x-} get lists and tables,
         * because AMQP 1.0 allows those only in annotations.
         */
        private FieldTable table(int depth, boolean isHeaders) {
            Map<String, @Nullable Object> fields = new LinkedHashMap<>();
            for (int i = random.nextInt(6); i > 0; i--) {
                boolean isAnnotation = random.nextBoolean();
                fields.put((isAnnotation ? "x-a" : "a") + word(10), value(isHeaders && !isAnnotation ? 0 : depth - 1));
            }
            return FieldTable.of(fields);
        }

        private @Nullable Object value(int depth) {
            return switch (random.nextInt(depth > 0 ? 14 : 12)) {
                case 0 -> null;
                case 1 -> random.nextBoolean();
                case 2 -> (byte) random.nextInt();
                case 3 -> (short) random.nextInt();
                case 4 -> random.nextInt();
                case 5 -> random.nextLong();
                case 6 -> (float) random.nextDouble();
                case 7 -> random.nextDouble();
                case 8 -> BigDecimal.valueOf(random.nextInt(), random.nextInt(256));
                case 9 -> Instant.ofEpochSecond(random.nextLong(1L << 40));
                case 10 -> word(300);
                case 11 -> {
                    byte[] bytes = new byte[random.nextInt(20)];
                    random.nextBytes(bytes);
                    yield new LongString(bytes);
                }
                case 12 -> table(depth, false);
                default -> {
                    List<@Nullable Object> items = new ArrayList<>();
                    for (int i = random.nextInt(4); i > 0; i--) {
                        items.add(value(depth - 1));
                    }
                    yield items;
                }
            };
        }
    }
}
