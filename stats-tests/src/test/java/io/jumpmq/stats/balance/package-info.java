/** Drives the elastic queue's balancer with seeded workloads, in simulated time. */
@NullMarked
package io.jumpmq.stats.balance;

import org.jspecify.annotations.NullMarked;
