package io.jumpmq.management.api.queues;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.management.api.common.LeaderRequests;
import io.jumpmq.management.api.common.QueueSelection;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.Fields;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.http.Routes;
import java.time.Duration;
import java.util.function.Function;

/** {@code PUT /queues/VHOST/NAME/pause} and {@code /resume}: LavinMQ's routes, which act on a whole queue. */
public final class PauseResources {
    /** The field for the time after which a paused queue or key resumes by itself. */
    public static final String DURATION = "duration_milliseconds";

    private static final Duration MAX_DURATION = Duration.ofDays(365);

    private final LeaderRequests leaders;

    public PauseResources(LeaderRequests leaders) {
        this.leaders = leaders;
    }

    public void addTo(Routes routes) {
        Function<Call, Answer> pause = leaders.route("pause", this::pause);
        Function<Call, Answer> resume = leaders.route("resume", this::resume);
        routes.put("/queues/{vhost}/{name}/pause", QueueSelection::requireChangeable, pause)
                .put("/queues/{vhost}/{name}/resume", QueueSelection::requireChangeable, resume);
    }

    private Answer pause(Call call, QueueRecord queue) {
        long millis = durationMillis(call.json().only(DURATION));
        leaders.<QueueReply.Done>ask(queue, (leader, loop, reply) -> leader.pauseDeliveries(loop, millis, reply));
        return Answer.done();
    }

    private Answer resume(Call call, QueueRecord queue) {
        call.json().only();
        leaders.<QueueReply.Done>ask(queue, (leader, loop, reply) -> leader.resumeDeliveries(loop, reply));
        return Answer.done();
    }

    /** The error for a get from a paused queue. */
    static HttpError refusal(QueueRecord queue) {
        return new HttpError(
                409, "paused", queue + " is paused: resume it first, or peek at its messages, and skip or move them");
    }

    /** The duration of a pause; {@link Long#MAX_VALUE} if the body has none. */
    public static long durationMillis(Fields body) {
        long millis = body.number(DURATION, Long.MAX_VALUE);
        if (body.has(DURATION) && (millis < 1 || millis > MAX_DURATION.toMillis())) {
            throw HttpError.badRequest(DURATION + " must be from 1 to " + MAX_DURATION.toMillis() + " ("
                    + MAX_DURATION.toDays() + " days), not " + millis + "; omit it for a pause without an end");
        }
        return millis;
    }
}
