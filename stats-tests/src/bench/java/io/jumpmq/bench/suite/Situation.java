package io.jumpmq.bench.suite;

/** What happens during a run of the {@link Job}. Each situation is a row of the table. */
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
    FULL_RATE("Full rate");

    final String title;

    Situation(String title) {
        this.title = title;
    }

    /** A consumer's prefetch limit. A few messages keep a handler that takes time busy. */
    int prefetch() {
        return this == FULL_RATE ? 200 : 5;
    }
}
