package io.jumpmq.cli.demo;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;

/** A sample of messages with hot keys, the same in every run. Key 0 is the hottest, key 1 the next, and so on. */
final class ZipfKeys {
    static final int KEYS = 1_000;

    private static final int HOTTEST_KEY_MESSAGES = 600;
    private static final double EXPONENT = 0.8;

    private ZipfKeys() {}

    /** The key of each message. */
    static List<Integer> sample() {
        List<Integer> sample = new ArrayList<>();
        for (int key = 0; key < KEYS; key++) {
            sample.addAll(Collections.nCopies((int) (HOTTEST_KEY_MESSAGES / Math.pow(key + 1, EXPONENT)), key));
        }
        Collections.shuffle(sample, new Random(0));
        return sample;
    }

    /** The percentage of these messages that have the hottest key. */
    static double hottestPercent(List<Integer> messages) {
        return 100.0 * Collections.frequency(messages, 0) / messages.size();
    }
}
