package io.jumpmq.broker.queue.tenant;

/** A tenant whose backlog is only a count. */
public final class FakeTenant extends Tenant {
    int ready;

    /** When its messages may leave, as a dispatcher knows it: from the latest {@link #restraintChanged}. */
    long announcedMillis = Long.MIN_VALUE;

    public FakeTenant(String name) {
        super(name);
    }

    @Override
    public int ready() {
        return ready;
    }

    @Override
    public long oldestPosition() {
        return Long.MAX_VALUE;
    }

    @Override
    protected void restraintChanged() {
        announcedMillis = opensAtMillis();
    }
}
