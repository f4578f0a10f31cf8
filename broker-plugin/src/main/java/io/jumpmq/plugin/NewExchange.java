package io.jumpmq.plugin;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/** An exchange that a client is declaring, or that the broker is restoring at startup. */
public interface NewExchange {
    String virtualHost();

    String name();

    /**
     * The arguments, in the client's order. They include those common to all exchanges, such as {@code
     * alternate-exchange}.
     */
    Map<String, @Nullable Object> arguments();
}
