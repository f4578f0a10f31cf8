package io.jumpmq.app;

/** Tells how far the JVM's heap can really grow. */
final class UsableHeap {
    private UsableHeap() {}

    /**
     * The serial collector lets its young generation grow only to the old one's size divided by {@code NewRatio}. {@link
     * Runtime#maxMemory} counts all of {@code MaxNewSize}, which in a small heap can be far more.
     */
    static long bytes() {
        long maxBytes = Runtime.getRuntime().maxMemory();
        if (!Boolean.parseBoolean(MemoryRelease.option("UseSerialGC"))) {
            return maxBytes;
        }
        long oldBytes = number("MaxHeapSize") - number("MaxNewSize");
        long youngBytes = Math.max(number("NewSize"), oldBytes / number("NewRatio"));
        long emptySurvivorBytes = youngBytes / (number("SurvivorRatio") + 2);
        return Math.min(maxBytes, oldBytes + youngBytes - emptySurvivorBytes);
    }

    private static long number(String name) {
        return Long.parseLong(MemoryRelease.option(name));
    }
}
