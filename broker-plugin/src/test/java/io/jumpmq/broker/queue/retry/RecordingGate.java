package io.jumpmq.broker.queue.retry;

/** Keeps what an outage has last asked for. */
final class RecordingGate implements OutageGate {
    boolean isPaused;
    boolean prefersNewest;
    boolean awaitsProbe;

    @Override
    public void setPausedForOutage(boolean on) {
        isPaused = on;
    }

    @Override
    public void setAwaitsProbe(boolean on) {
        awaitsProbe = on;
    }

    @Override
    public void setPrefersNewest(boolean on) {
        prefersNewest = on;
    }
}
