/** The Prometheus endpoint with its metric families. */
@NullMarked
package io.jumpmq.management.metrics;

import org.jspecify.annotations.NullMarked;
