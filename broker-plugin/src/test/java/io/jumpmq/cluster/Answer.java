package io.jumpmq.cluster;

/** Receives the result of a request to a node, if there ever is one. */
interface Answer<T> {
    void answered(T result);

    void failed();

    /** An answer that is ignored. */
    static <T> Answer<T> ignored() {
        return new Answer<>() {
            @Override
            public void answered(T result) {}

            @Override
            public void failed() {}
        };
    }
}
