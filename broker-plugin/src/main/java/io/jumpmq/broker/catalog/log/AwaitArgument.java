package io.jumpmq.broker.catalog.log;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.LongString;
import io.jumpmq.value.ReplyCode;
import java.util.ArrayList;
import java.util.List;

/**
 * The argument {@code x-await} of declarations and bindings. It says whether the answer waits only for this node
 * ({@code self}) or for {@code all} live nodes. It affects only the answer, so it is not stored.
 */
final class AwaitArgument {
    private static final String NAME = "x-await";

    /** Which nodes must have applied a change before the client gets its answer. */
    enum Scope {
        /** This node. */
        SELF,
        /** The other reachable nodes too, but with a short timeout. A node that misses it does not fail the request. */
        PROPAGATION,
        /** All reachable nodes: the request fails if one of them is late. */
        ALL
    }

    private final List<Command> commands = new ArrayList<>();
    private Scope scope;

    /**
     * Reads the argument and removes it from the commands.
     *
     * @param scope the default
     * @throws AmqpException if the value is invalid
     */
    AwaitArgument(List<Command> commands, Scope scope) {
        this.scope = scope;
        commands.forEach(command -> this.commands.add(without(command)));
    }

    /** Whether a command has the argument. */
    static boolean isGiven(Command command) {
        return arguments(command).has(NAME);
    }

    private static FieldTable arguments(Command command) {
        if (command instanceof Command.DeclareQueue declare) {
            return declare.arguments();
        } else if (command instanceof Command.DeclareExchange declare) {
            return declare.arguments();
        } else if (command instanceof Command.Bind bind) {
            return bind.arguments();
        }
        return command instanceof Command.Unbind unbind ? unbind.arguments() : FieldTable.EMPTY;
    }

    /** The commands without the argument. */
    List<Command> commands() {
        return commands;
    }

    Scope scope() {
        return scope;
    }

    private Command without(Command command) {
        if (!isGiven(command)) {
            return command;
        }
        FieldTable rest = read(arguments(command));
        if (command instanceof Command.DeclareQueue declare) {
            return declare.with(rest);
        } else if (command instanceof Command.DeclareExchange declare) {
            return declare.with(rest);
        } else if (command instanceof Command.Bind bind) {
            return bind.with(rest);
        }
        return command instanceof Command.Unbind unbind ? unbind.with(rest) : command;
    }

    private FieldTable read(FieldTable arguments) {
        Object value = arguments.get(NAME);
        String wanted = value instanceof LongString text ? text.toString() : "";
        if (!wanted.equals("all") && !wanted.equals("self")) {
            throw new AmqpException(
                    ReplyCode.PRECONDITION_FAILED, "invalid arg '" + NAME + "': it is 'all' or 'self', not " + value);
        }
        scope = wanted.equals("all") ? Scope.ALL : Scope.SELF;
        return arguments.without(NAME);
    }
}
