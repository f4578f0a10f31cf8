package io.jumpmq.cli.perf;

import io.jumpmq.value.FieldTable;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Publishes as fast as its limits allow. A message's frames are encoded in advance, and only the timestamp and the key
 * are filled in. Each batch is sent with one write.
 */
abstract class Publisher implements Runnable {
    /** The shape, number and rate of the messages. */
    record Plan(
            String exchange,
            String routingKey,
            int distinctKeys,
            int size,
            @Nullable FieldTable headers,
            boolean persistent,
            boolean mandatory,
            int confirms,
            double rate,
            long count) {}

    private static final int BATCH_BYTES = 64 << 10;
    private static final int MAX_PER_BATCH = 512;
    private static final int RING = 1 << 20;
    private static final int KEY_DIGITS = 12;
    private static final long PAUSE_NANOS = TimeUnit.MICROSECONDS.toNanos(200);

    final Plan plan;
    final Meter meter;
    private final Run run;
    private final SplittableRandom random;

    /** The send time of each unconfirmed message. */
    private final long[] sentAt;

    private volatile long sent;
    private volatile long settled;
    private long answered;

    Publisher(Plan plan, Meter meter, Run run, long seed) {
        this.plan = plan;
        this.meter = meter;
        this.run = run;
        this.random = new SplittableRandom(seed);
        this.sentAt = plan.confirms > 0 ? new long[RING] : new long[0];
    }

    /** Sends the commands that must precede the first message. */
    abstract void begin() throws IOException;

    /**
     * Encodes the frames of a message with this routing key, as a template that is copied for each publish. The body
     * comes last, apart from the framing that {@link #tailBytes} counts.
     */
    abstract byte[] template(String key);

    /** The offset of the key in a template. */
    abstract int keyOffset();

    /**
     * The number of framing bytes that follow the body's first byte: those between its frames, and those after its end.
     */
    abstract int tailBytes();

    /** Writes a message's number into its frames, if the protocol needs one. */
    void putNumber(ByteBuf out, int start, long number) {}

    /** The total number of messages for which the broker has given credit. */
    long limit() {
        return Long.MAX_VALUE;
    }

    abstract void write(ByteBuf out) throws IOException;

    /** Reads the broker's answers until the socket is closed. */
    abstract void read() throws IOException;

    @Override
    public final void run() {
        ByteBuf batch = Unpooled.directBuffer(2 * BATCH_BYTES);
        try {
            begin();
            Thread reading = new Thread(this::listen, Thread.currentThread().getName() + "-confirms");
            reading.setDaemon(true);
            reading.start();
            publish(batch);
            while (plan.confirms > 0 && settled < sent && !run.isOver()) {
                LockSupport.parkNanos(PAUSE_NANOS);
            }
        } catch (IOException e) {
            run.fail(e);
        } finally {
            batch.release();
            run.publisherDone();
        }
    }

    private void publish(ByteBuf batch) throws IOException {
        byte[][] templates = templates();
        long start = System.nanoTime();
        long number = 0;
        while (!run.isOver() && (plan.count == 0 || number < plan.count)) {
            int may = allowed(number, start);
            if (may == 0) {
                LockSupport.parkNanos(PAUSE_NANOS);
                continue;
            }
            long now = System.nanoTime();
            int count = 0;
            while (count < may && batch.readableBytes() < BATCH_BYTES) {
                put(batch, templates, now, ++number);
                if (plan.confirms > 0) {
                    sentAt[(int) (number & (RING - 1))] = now;
                }
                count++;
            }
            sent = number;
            write(batch);
            meter.sent.add(count);
        }
    }

    /** How many messages may be sent now, given the credit, the rate, the unconfirmed messages and the total count. */
    private int allowed(long number, long start) {
        long may = Math.min(MAX_PER_BATCH, limit() - number);
        if (plan.rate > 0) {
            long due = (long) ((System.nanoTime() - start) / 1e9 * plan.rate);
            may = Math.min(may, due - number);
        }
        if (plan.confirms > 0) {
            may = Math.min(may, plan.confirms - (number - settled));
        }
        if (plan.count > 0) {
            may = Math.min(may, plan.count - number);
        }
        return (int) Math.max(0, may);
    }

    private void put(ByteBuf batch, byte[][] templates, long now, long number) {
        byte[] template = templates.length == 1 ? templates[0] : templates[random.nextInt(templates.length)];
        int start = batch.writerIndex();
        batch.writeBytes(template);
        if (plan.distinctKeys == 0) {
            putRandomKey(batch, start + keyOffset());
        }
        putNumber(batch, start, number);
        batch.setLong(start + template.length - tailBytes() - plan.size, now);
    }

    private void putRandomKey(ByteBuf batch, int at) {
        long rest = random.nextLong() & Long.MAX_VALUE;
        for (int i = 0; i < KEY_DIGITS; i++) {
            batch.setByte(at + i, '0' + (int) (rest % 10));
            rest /= 10;
        }
    }

    /**
     * Encodes one message for each distinct routing key. If every message gets a new key, there is a single template
     * with a placeholder.
     */
    private byte[][] templates() {
        byte[][] templates = new byte[Math.max(1, plan.distinctKeys)][];
        for (int i = 0; i < templates.length; i++) {
            String key = plan.distinctKeys == 0
                    ? "0".repeat(KEY_DIGITS)
                    : plan.distinctKeys == 1 ? plan.routingKey : plan.routingKey + i;
            templates[i] = template(key);
        }
        return templates;
    }

    private void listen() {
        try {
            read();
        } catch (IOException e) {
            run.fail(e);
        }
    }

    /** Counts the broker's answer for a range of messages. Each message counts only once. */
    final void answered(long from, long to, LongAdder outcome) {
        long now = System.nanoTime();
        for (long number = from; number <= to; number++) {
            int slot = (int) (number & (RING - 1));
            long at = sentAt[slot];
            if (at != 0) {
                sentAt[slot] = 0;
                answered++;
                Meter.record(meter.confirmLatency, now - at);
                outcome.increment();
            }
        }
    }

    /** Called after all frames of one socket read. */
    public final void pause() {
        settled = answered;
    }
}
