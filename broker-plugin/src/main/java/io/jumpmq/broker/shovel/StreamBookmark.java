package io.jumpmq.broker.shovel;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Timer;
import java.util.OptionalLong;
import java.util.function.Consumer;

/**
 * Where a shovel continues in a source that is a stream, which keeps no position for its consumers. The bookmark outlasts
 * the shovel's connections, and has its offset recorded for the next worker. Use it on the worker's loop.
 */
public final class StreamBookmark {
    /** The least time between two records. A worker that takes over repeats the messages since the last one. */
    static final long RECORD_MILLIS = 5_000;

    /** Stores an offset, and reports whether it has succeeded. */
    public interface Recorder {
        void record(long offset, Consumer<Boolean> done);
    }

    private final Loop loop;
    private final Recorder recorder;
    private OptionalLong offset;
    private OptionalLong recorded;
    private OptionalLong sinceMillis = OptionalLong.empty();

    /** Whether a record is in progress, or the pause after it. */
    private boolean isRecording;

    private boolean isClosed;
    private Timer pause = Timer.NONE;

    /** @param recorded the offset that an earlier worker has recorded */
    public StreamBookmark(Loop loop, OptionalLong recorded, Recorder recorder) {
        this.loop = loop;
        this.recorder = recorder;
        this.offset = recorded;
        this.recorded = recorded;
    }

    /** The offset of the oldest message that the destination has not accepted; empty until a stream has delivered one. */
    public OptionalLong offset() {
        return offset;
    }

    /**
     * When the worker first consumed, in milliseconds since 1970; empty before that, and once a delivery has shown that
     * the source is no stream.
     */
    public OptionalLong sinceMillis() {
        return sinceMillis;
    }

    public void noteConsuming() {
        if (sinceMillis.isEmpty()) {
            sinceMillis = OptionalLong.of(loop.wallMillis());
        }
    }

    public void noteNoStream() {
        sinceMillis = OptionalLong.empty();
    }

    public void moveTo(long next) {
        offset = OptionalLong.of(next);
        if (!isRecording) {
            record();
        }
    }

    private void record() {
        OptionalLong wanted = offset;
        isRecording = !wanted.equals(recorded);
        if (isRecording) {
            recorder.record(wanted.getAsLong(), isDone -> {
                recorded = isDone ? wanted : recorded;
                pause = isClosed ? Timer.NONE : loop.schedule(this::record, RECORD_MILLIS);
            });
        }
    }

    /** Records the final offset, and then runs an action, also if that has failed. */
    void close(Runnable closed) {
        isClosed = true;
        pause.cancel();
        if (offset.equals(recorded)) {
            closed.run();
        } else {
            recorder.record(offset.getAsLong(), isDone -> closed.run());
        }
    }
}
