package io.jumpmq.stats.incident;

import io.jumpmq.stats.simulation.Figures;

/** Something that goes wrong in a fleet, with the targets that the queue must meet. */
interface Incident {
    /** The second at which an incident begins under steady traffic. */
    int START = 5;

    /** The steady traffic, as a share of the fleet's capacity. */
    double LOAD = 0.5;

    /** The default delays reach the default delivery limit within this many seconds. */
    int RETRIES_SECONDS = 65 * 60;

    void run(Setup setup, long seed, Figures figures);

    default boolean appliesTo(Setup setup) {
        return true;
    }
}
