/** The periodic review of a node's queues, and the log lines for alarms, dropped messages and stuck keys. */
@NullMarked
package io.jumpmq.management.review;

import org.jspecify.annotations.NullMarked;
