package io.jumpmq.cluster.replication;

import io.jumpmq.broker.queue.Inventory;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.File;
import java.io.IOException;
import java.net.URISyntaxException;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Does ahead of time what the JVM would otherwise do during the first failover: loads and verifies the classes that it needs. */
public final class WarmUp {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.cluster");

    /** Enough for each of the library's three representations. */
    private static final int POSITIONS = 5_000;

    /** A node that has only followed has used little of these: the queue itself, resumptions, and Raft's elections. */
    private static final Pattern CLASSES = Pattern.compile(
            "(io/jumpmq/(broker/(queue|runtime)|cluster/(failover|queue|replication))|io/microraft/(impl|model)/.+)/[^/-]+\\.class");

    private WarmUp() {}

    /** Most of the work goes on in the background. */
    public static void run() {
        compareReplicas();
        Thread thread = new Thread(WarmUp::linkClasses, "jumpmq-warm-up");
        thread.setDaemon(true);
        thread.start();
    }

    private static void linkClasses() {
        try {
            File source = new File(WarmUp.class
                    .getProtectionDomain()
                    .getCodeSource()
                    .getLocation()
                    .toURI());
            try (ZipFile jar = new ZipFile(source)) {
                for (String file : jar.stream()
                        .map(ZipEntry::getName)
                        .filter(CLASSES.asMatchPredicate())
                        .toList()) {
                    String name = file.substring(0, file.lastIndexOf('.')).replace('/', '.');
                    // Reflection links a class. Initializing it here could deadlock with a thread that does the same in
                    // another order.
                    var unused = Class.forName(name, false, WarmUp.class.getClassLoader())
                            .getDeclaredConstructors();
                }
            }
        } catch (IOException | URISyntaxException | ClassNotFoundException | IllegalArgumentException e) {
            LOG.debug("Cannot load classes ahead of their first use", e); // They are not in a jar file.
        }
    }

    private static void compareReplicas() {
        Inventory leader = Inventory.empty();
        Inventory follower = Inventory.empty();
        for (long position = 0; position < POSITIONS; position++) {
            leader.live().addLong(position);
            follower.live().addLong(position + 1);
        }
        ByteBuf wire = Unpooled.buffer();
        Protocol.write(wire, follower);
        Difference.of(leader, Protocol.readInventory(wire)).missing().rankLong(0);
    }
}
