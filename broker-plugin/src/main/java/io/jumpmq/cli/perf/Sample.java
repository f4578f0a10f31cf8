package io.jumpmq.cli.perf;

/** The counters of a {@link Meter} at one instant. */
record Sample(long nanos, long sent, long received, long confirmed, long refused, long returned) {
    static Sample of(Meter meter) {
        return new Sample(
                System.nanoTime(),
                meter.sent.sum(),
                meter.received.sum(),
                meter.confirmed.sum(),
                meter.refused.sum(),
                meter.returned.sum());
    }
}
