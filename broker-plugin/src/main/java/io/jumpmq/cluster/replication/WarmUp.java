package io.jumpmq.cluster.replication;

import io.jumpmq.broker.queue.stored.Inventory;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;

/**
 * Compares two dummy replicas in advance, so that the first failover does not wait for the JVM to load the bitmap
 * library.
 */
public final class WarmUp {
    /** Enough positions to use each of the library's three container types. */
    private static final int POSITIONS = 5_000;

    private WarmUp() {}

    public static void run() {
        Inventory leader = Inventory.empty();
        Inventory follower = Inventory.empty();
        for (long position = 0; position < POSITIONS; position++) {
            leader.live().addLong(position);
            follower.live().addLong(position + 1);
        }
        ByteBuf wire = Unpooled.buffer();
        Protocol.write(wire, follower);
        Difference.of(leader, Protocol.readInventory(wire, true)).missing().rankLong(0);
    }
}
