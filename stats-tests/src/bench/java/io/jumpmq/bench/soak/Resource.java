package io.jumpmq.bench.soak;

/**
 * The resources that the soak test samples on each node, each with the growth that is allowed in a third of the run.
 */
enum Resource {
    /** The live heap. Its allowed growth covers the catalog's log, which grows to about 3 MB before each snapshot. */
    HEAP("live heap, MB", 3),

    /** The live instances of JumpMQ's own classes show a leak that is too small for {@link #HEAP}. */
    OBJECTS("objects", 1_000),

    NATIVE("native memory, MB", 8),
    RESIDENT("resident, MB", 16),
    DESCRIPTORS("descriptors", 8),
    THREADS("threads", 3),
    DISK("disk, MB", 8);

    final String label;
    final int tolerance;

    Resource(String label, int tolerance) {
        this.label = label;
        this.tolerance = tolerance;
    }
}
