package io.jumpmq.cluster;

/** Receives the result of a request to a node, if there ever is one. */
interface RaftAnswer<T> {
    void answered(T result);

    void failed();

    /** An answer that is ignored. */
    static <T> RaftAnswer<T> ignored() {
        return new RaftAnswer<>() {
            @Override
            public void answered(T result) {}

            @Override
            public void failed() {}
        };
    }
}
