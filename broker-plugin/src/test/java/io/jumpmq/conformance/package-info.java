/**
 * Conformance tests with RabbitMQ's own Java client. Each case runs against an embedded broker, or against the one that
 * {@code -Dbroker.uri=amqp://…} names, so that a test that passes on RabbitMQ must pass on JumpMQ. With {@code
 * -Dbroker.nodes=3} they run against a cluster: each connection then goes to the next node, and most queues are led by
 * another node than their clients'.
 */
@NullMarked
package io.jumpmq.conformance;

import org.jspecify.annotations.NullMarked;
