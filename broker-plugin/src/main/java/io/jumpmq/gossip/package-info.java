/**
 * Membership and broadcast for up to thousands of processes: SWIM (Das, Gupta and Motivala, 2002) with push broadcasts
 * and pull repair. It depends on the JDK alone and uses no socket, thread or clock: the caller hands in datagrams and
 * the time, and sends what {@link io.jumpmq.gossip.GossipOutput} receives.
 *
 * <pre>
 * Gossip gossip = new Gossip(self, GossipSettings.WAN, Seal.aesGcm(key, cluster, secureRandom), random, socket::send);
 * EveryTopic events = gossip.every(1, member -&gt; true, handler);
 * gossip.join(seeds, now);
 *
 * gossip.receive(sender, datagram, now);          // for each datagram
 * events.publish(stream, sequence, payload, now); // at any time
 * gossip.tick(now);                               // at gossip.nextTickMillis(), which any call may bring forward
 * </pre>
 *
 * <p>{@link io.jumpmq.gossip.Gossip} is the entry point. {@code FailureDetector} probes, {@code Membership} applies
 * SWIM's rules, the two kinds of topic spread the caller's items, and {@code Repair} pulls whatever a push has missed.
 * One thread owns an instance with its topics.
 */
@NullMarked
package io.jumpmq.gossip;

import org.jspecify.annotations.NullMarked;
