package io.jumpmq.broker.catalog.log;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.value.AmqpException;
import java.util.List;

/**
 * Lets the proposing node refuse users' commands for a reason that is not in the catalog, and that may therefore differ
 * from node to node. It runs on the catalog's loop.
 */
public interface CommandGate {
    CommandGate OPEN = new CommandGate() {
        @Override
        public int countUnrestricted(List<Command> commands) {
            return commands.size();
        }

        @Override
        public void admit(List<Command> commands, String user, boolean areAtomic) {}
    };

    /** How many of the first commands of a sequence {@link #admit} is sure to accept. */
    int countUnrestricted(List<Command> commands);

    /**
     * Accepts commands that are about to be proposed.
     *
     * @param areAtomic whether they take effect together or not at all, as those of an import do
     * @throws AmqpException if none of them may be proposed
     */
    void admit(List<Command> commands, String user, boolean areAtomic);
}
