/** Monitoring: the Prometheus endpoint with its metric families, and the log lines for alarms and dropped messages. */
@NullMarked
package io.jumpmq.management.metrics;

import org.jspecify.annotations.NullMarked;
