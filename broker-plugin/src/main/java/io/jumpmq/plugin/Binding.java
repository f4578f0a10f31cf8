package io.jumpmq.plugin;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/** One binding of an exchange. Two bindings are equal if their destinations, keys and arguments are equal. */
public interface Binding {
    Destination destination();

    /** The binding key, at most 255 bytes in UTF-8. */
    String key();

    /**
     * The arguments, in the client's order. Each call decodes them again, so keep the result instead of calling this
     * for each message.
     */
    Map<String, @Nullable Object> arguments();
}
