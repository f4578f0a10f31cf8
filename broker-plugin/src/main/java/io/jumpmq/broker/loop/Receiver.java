package io.jumpmq.broker.loop;

/** Receives a message from another loop, and runs on the target's loop. */
@FunctionalInterface
public interface Receiver<M> {
    void receive(M message);
}
