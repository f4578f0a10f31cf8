package io.jumpmq.cli.ctl;

import static java.util.Map.entry;

import java.util.Map;

/** The verbs of RabbitMQ's tools that operators type from habit and JumpMQ does not have. */
final class UnsupportedVerbs {
    private static final String STOP = "stop the process with SIGTERM";
    private static final String RESET = "'jumpmq cluster leave' takes a node out of its cluster. For an empty node,"
            + " stop the process and start it with a new data directory";
    private static final String LOG = "the log goes to standard error, and also to a file if log.file or log.dir is"
            + " set; 'jumpmq ctl environment' shows these settings";
    private static final String RUNNING = "use 'jumpmq ctl check_running'";

    /** What to do instead of each verb. The advice never affects more than the verb would have. */
    static final Map<String, String> ADVICE = Map.ofEntries(
            entry(
                    "check_if_any_deprecated_features_are_used",
                    "'jumpmq problems' lists what needs attention, and 'jumpmq config check FILE' lists the settings"
                            + " that have no effect"),
            entry(
                    "close_all_user_connections",
                    "find the user's connections with 'jumpmq ctl list_connections name user', and close each with"
                            + " 'jumpmq ctl close_connection'"),
            entry("eval", "it does not run Erlang; 'jumpmq ctl help' lists the verbs"),
            entry("force_reset", RESET),
            entry("is_booting", "'jumpmq ctl await_startup' waits until the node has started"),
            entry("is_running", RUNNING),
            entry("list_unresponsive_queues", "'jumpmq problems' lists the queues that are down or make no progress"),
            entry("log_location", LOG),
            entry("log_tail", LOG),
            entry("log_tail_stream", LOG),
            entry("observer", "use 'jumpmq ctl status', 'jumpmq problems' or the web UI"),
            entry("reset", RESET),
            entry(
                    "set_permissions_globally",
                    "run 'jumpmq ctl set_permissions -p VHOST' for each virtual host in 'jumpmq ctl list_vhosts'"),
            entry("shutdown", STOP),
            entry("stop", STOP),
            entry(
                    "sync_queue",
                    "classic queues are not mirrored, and the replicas of a quorum queue catch up by themselves; see"
                            + " 'jumpmq queues quorum_status'"),
            entry("wait", "use 'jumpmq ctl await_startup', which needs no PID file"));

    private UnsupportedVerbs() {}
}
