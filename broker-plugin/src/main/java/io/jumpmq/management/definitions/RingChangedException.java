package io.jumpmq.management.definitions;

/** A ring has changed after an import had read it, so the catalog has refused all of the import's commands. */
final class RingChangedException extends Exception {
    private static final long serialVersionUID = 1L;

    private final transient ObjectName ring;

    RingChangedException(ObjectName ring) {
        this.ring = ring;
    }

    ObjectName ring() {
        return ring;
    }
}
