package io.jumpmq.bench.suite;

/** What happens during a run of the {@link Job}. */
enum Situation {
    /** All keys are equally frequent, as in every situation except {@link #SKEWED_KEYS}. */
    EVEN_KEYS("Even keys"),

    /** The keys follow Zipf's law. */
    SKEWED_KEYS("Skewed keys"),

    /** One worker takes ten times as long. */
    SLOW_CONSUMER("A slow consumer"),

    /** One worker's connection breaks, and the worker starts again two seconds later. */
    CRASH("A worker crashes"),

    /** The handler fails for one message until the run ends. */
    FAILING_KEY("A failing key"),

    /** One more tenant publishes a burst, on keys of its own. */
    FLOOD("A tenant's flood"),

    /** The handler takes no time, and the publishers send as fast as the workers finish. */
    FULL_RATE("Full rate"),

    /** The handler takes its usual time, and the publishers send as fast as the workers finish. */
    BUSY_WORKERS("All queues"),

    /** The workers are as busy from the moment at which they have started. */
    COLD_START("All queues, cold start"),

    /** The workers are as busy, and are replaced one after the other. */
    DEPLOYMENT("All queues, rolling deployment");

    final String title;

    Situation(String title) {
        this.title = title;
    }

    /** A consumer's prefetch limit. A few messages keep a handler that takes time busy. */
    int prefetch() {
        return this == FULL_RATE ? 200 : 5;
    }

    /** Whether the publishers keep a fixed rate. Otherwise they keep a fixed number of messages in flight. */
    boolean hasFixedRate() {
        return this != FULL_RATE && !hasBusyWorkers();
    }

    /** Whether the handlers' time limits the rate, which then shows how evenly the workers share the queues. */
    boolean hasBusyWorkers() {
        return this == BUSY_WORKERS || this == COLD_START || this == DEPLOYMENT;
    }

    /** How long the workers are idle before the load begins. */
    int idleSeconds() {
        return this == BUSY_WORKERS || this == DEPLOYMENT ? 5 : 0;
    }
}
