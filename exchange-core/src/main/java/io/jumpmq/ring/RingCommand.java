package io.jumpmq.ring;

/** A command that changes a ring, for {@link Ring#apply}. */
public sealed interface RingCommand<D> {
    D destination();

    /** See {@link Ring#bind}. */
    record Bind<D>(D destination, int weight) implements RingCommand<D> {
        public Bind {
            Ring.requireWeight(weight);
        }
    }

    /** See {@link Ring#unbind}. Any weight is valid, but only the current one has an effect. */
    record Unbind<D>(D destination, int weight) implements RingCommand<D> {}

    /** See {@link Ring#remove}. */
    record Remove<D>(D destination) implements RingCommand<D> {}
}
