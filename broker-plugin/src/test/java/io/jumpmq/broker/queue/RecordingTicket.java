package io.jumpmq.broker.queue;

import io.jumpmq.broker.queue.log.PublishTicket;
import java.util.List;

/** Records the queue's answer to one publish in a list, which several publishes may share. */
record RecordingTicket(String prefix, List<String> answers) implements PublishTicket {
    @Override
    public void accepted() {
        answers.add(prefix + "accepted");
    }

    @Override
    public void refused() {
        answers.add(prefix + "refused");
    }

    @Override
    public void abandoned() {
        answers.add(prefix + "abandoned");
    }
}
