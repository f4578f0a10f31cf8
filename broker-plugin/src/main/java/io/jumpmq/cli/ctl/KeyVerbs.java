package io.jumpmq.cli.ctl;

import java.util.List;

/** The verbs of {@code jumpmq queues} for stuck keys and dead letters. */
final class KeyVerbs {
    static final List<QueuesCommand.Entry> ALL = List.of(new QueuesCommand.Entry(
            "redrive <queue> [--key <key>] [--dry-run]",
            (command, arguments) -> new RedriveVerb(command).run(arguments.get(0)),
            "Returns dead letters to the queues that they came from, in order."));

    private KeyVerbs() {}
}
