/**
 * The routes that list, declare, change, pause, purge and delete queues, the queues' documents, and the log of their
 * events.
 */
@NullMarked
package io.jumpmq.management.api.queues;

import org.jspecify.annotations.NullMarked;
