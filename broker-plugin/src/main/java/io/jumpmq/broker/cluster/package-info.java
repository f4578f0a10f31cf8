/**
 * The broker's view of its cluster: immutable descriptions of the nodes, and interfaces that {@code io.jumpmq.cluster}
 * implements.
 */
@NullMarked
package io.jumpmq.broker.cluster;

import org.jspecify.annotations.NullMarked;
