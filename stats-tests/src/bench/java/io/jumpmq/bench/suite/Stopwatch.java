package io.jumpmq.bench.suite;

/** Measures time and a broker's CPU since its creation. */
final class Stopwatch {
    private final Broker broker;
    private final double startCpuMicros;
    private final long startNanos = System.nanoTime();

    Stopwatch(Broker broker) {
        this.broker = broker;
        startCpuMicros = broker.cpuMicros();
    }

    double perSecond(int count) {
        return count * 1e9 / (System.nanoTime() - startNanos);
    }

    double cpuMicrosEach(int count) {
        return (broker.cpuMicros() - startCpuMicros) / count;
    }
}
