package io.jumpmq.app;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandleProxies;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles SIGHUP through reflection. Java's only API for signals is {@code sun.misc.Signal}, whose direct use causes a
 * compiler warning that cannot be suppressed.
 */
final class HangupSignal {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.server");

    private HangupSignal() {}

    /** Runs the action on every SIGHUP, instead of stopping the process. */
    static void handle(Runnable action) {
        try {
            Class<?> signal = Class.forName("sun.misc.Signal");
            Class<?> handler = Class.forName("sun.misc.SignalHandler");
            MethodHandle run = MethodHandles.publicLookup()
                    .findVirtual(Runnable.class, "run", MethodType.methodType(void.class))
                    .bindTo(action);
            signal.getMethod("handle", signal, handler)
                    .invoke(
                            null,
                            signal.getConstructor(String.class).newInstance("HUP"),
                            MethodHandleProxies.asInterfaceInstance(
                                    handler, MethodHandles.dropArguments(run, 0, signal)));
        } catch (ReflectiveOperationException e) {
            LOG.info("SIGHUP cannot be handled on this platform; certificates still reload when their files change");
        }
    }
}
