package io.jumpmq.broker.exchange;

import io.jumpmq.plugin.Binding;
import io.jumpmq.plugin.Destination;
import io.jumpmq.plugin.DestinationNames;
import io.jumpmq.plugin.PublishedMessage;
import io.jumpmq.plugin.Router;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Routes each message along exactly one binding. Bindings are numbered in the order of their creation; their keys play
 * no part.
 */
final class OneBindingRouter implements Router {
    /** Chooses a binding's number, from 0 to {@code bindings - 1}. */
    interface Choice {
        int of(PublishedMessage message, int bindings);
    }

    private final Choice choice;
    private final boolean mayRepeat;

    /** Replaced, never modified: other threads route with it. */
    private volatile List<Binding> bindings = List.of();

    OneBindingRouter(Choice choice, boolean mayRepeat) {
        this.choice = choice;
        this.mayRepeat = mayRepeat;
    }

    @Override
    public void bind(Binding binding) {
        List<Binding> more = new ArrayList<>(bindings);
        more.add(binding);
        bindings = more;
    }

    @Override
    public void unbind(Binding binding) {
        List<Binding> fewer = new ArrayList<>(bindings);
        fewer.remove(binding);
        bindings = fewer;
    }

    @Override
    public void route(PublishedMessage message, byte[] routingKey, Consumer<Destination> found) {
        List<Binding> now = bindings;
        boolean isCopyKey = routingKey != message.routingKey(); // A CC or BCC key adds no destination.
        if (!now.isEmpty() && !isCopyKey) {
            found.accept(now.get(choice.of(message, now.size())).destination());
        }
    }

    @Override
    public boolean mayRepeat() {
        return mayRepeat;
    }

    /**
     * Ignores the snapshot, which can only come from a removed plugin that provided an exchange type of the same name.
     * This class has no state apart from its bindings.
     */
    @Override
    public void restore(byte[] snapshot, DestinationNames names) {}
}
