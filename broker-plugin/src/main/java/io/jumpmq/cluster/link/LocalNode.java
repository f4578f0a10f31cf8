package io.jumpmq.cluster.link;

import io.jumpmq.broker.node.Incarnation;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What this node tells other nodes about itself.
 *
 * @param name its name
 * @param version the version of its software
 * @param cluster supplies the id of its cluster, or null while it has none. Any thread may call it
 */
public record LocalNode(Incarnation incarnation, String name, String version, Supplier<@Nullable UUID> cluster) {}
