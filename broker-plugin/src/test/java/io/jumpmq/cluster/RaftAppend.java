package io.jumpmq.cluster;

/** An append operation of a client, identified by its request id. */
record RaftAppend(int client, int number) {}
