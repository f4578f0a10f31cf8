package io.jumpmq.management.node;

/**
 * The settings that the management API reports or applies.
 *
 * @param defaultQueueType the default queue type of new virtual hosts; empty if there is none
 * @param targetClusterSize how many members the cluster is meant to have
 * @param rabbitMqVersion the version that the node reports; clients and tools choose features by it
 */
public record NodeSettings(String defaultQueueType, int targetClusterSize, String rabbitMqVersion) {
    public boolean reportsRabbitMq3() {
        return rabbitMqVersion.startsWith("3.");
    }
}
