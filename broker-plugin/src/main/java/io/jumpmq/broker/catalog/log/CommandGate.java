package io.jumpmq.broker.catalog.log;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.value.AmqpException;
import java.util.List;
import java.util.function.Supplier;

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

        @Override
        public void admitCopy(Supplier<List<Change>> copy, String user) {}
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

    /**
     * Accepts commands that will be tried out on a copy of the catalog.
     *
     * @param copy supplies the changes that build the copy
     * @throws AmqpException if the commands may not be proposed
     */
    void admitCopy(Supplier<List<Change>> copy, String user);
}
