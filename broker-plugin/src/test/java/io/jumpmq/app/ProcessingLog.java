package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;

/**
 * A file to which consumers in any process append {@code CONSUMER ack|nack KEY NUMBER} before they settle a delivery.
 * A consumer may write {@code redelivered} instead of {@code ack} for a delivery with that flag.
 * Appends are atomic, so the file has the true order of processing, and a killed consumer loses no line.
 */
final class ProcessingLog {
    final Path file;

    private final Map<String, Integer> nextByKey = new HashMap<>();
    private final Map<String, Integer> linesByConsumer = new HashMap<>();
    private long offset;
    int processed;
    int nacks;
    int duplicates;
    int redeliveries;

    ProcessingLog(Path file) throws IOException {
        this.file = Files.createFile(file);
    }

    /** Logs a delivery for a consumer in this process, on any thread. Returns whether to acknowledge it. */
    boolean process(String consumer, byte[] body) {
        return process(consumer, body, ThreadLocalRandom.current().nextInt(100) > 0);
    }

    /** Logs a delivery with the given outcome. */
    boolean process(String consumer, byte[] body, boolean accepted) {
        append(consumer, accepted ? "ack" : "nack", body);
        return accepted;
    }

    /** Logs a delivery that the consumer will acknowledge, with its flag {@code redelivered}. */
    void accept(String consumer, byte[] body, boolean redelivered) {
        append(consumer, redelivered ? "redelivered" : "ack", body);
    }

    private void append(String consumer, String outcome, byte[] body) {
        String line = consumer + " " + outcome + " " + new String(body, US_ASCII) + "\n";
        try {
            Files.writeString(file, line, StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Reads the new lines, and fails if a message was delivered before its key's previous one had been processed. */
    ProcessingLog check() {
        try (InputStream in = Files.newInputStream(file)) {
            in.skipNBytes(offset);
            String text = new String(in.readAllBytes(), US_ASCII);
            String whole = text.substring(0, text.lastIndexOf('\n') + 1);
            offset += whole.length();
            whole.lines().forEach(this::check);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return this;
    }

    private void check(String line) {
        String[] fields = line.split(" ", -1);
        int number = Integer.parseInt(fields[3]);
        int next = nextByKey.getOrDefault(fields[2], 0);
        assertThat(number).as("out of order: %s", line).isLessThanOrEqualTo(next);
        linesByConsumer.merge(fields[0], 1, Integer::sum);
        if (fields[1].equals("redelivered")) {
            redeliveries++;
        }
        if (fields[1].equals("nack")) {
            nacks++;
        } else if (number < next) {
            duplicates++;
        } else {
            nextByKey.put(fields[2], next + 1);
            processed++;
        }
    }

    int processedOf(int key) {
        return nextByKey.getOrDefault(Integer.toString(key), 0);
    }

    boolean hasLinesOf(String consumer) {
        return linesOf(consumer) > 0;
    }

    int linesOf(String consumer) {
        return linesByConsumer.getOrDefault(consumer, 0);
    }
}
