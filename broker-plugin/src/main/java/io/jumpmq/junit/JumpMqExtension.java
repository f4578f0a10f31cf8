package io.jumpmq.junit;

import io.jumpmq.app.JumpMq;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * Gives each test class its own broker on a free port of 127.0.0.1, and closes it after the class.
 *
 * <pre>
 * &#64;ExtendWith(JumpMqExtension.class)
 * class OrdersTest {
 *     &#64;Test
 *     void publishes(JumpMq broker) throws Exception {
 *         connectionFactory.setUri(broker.uri());
 *     }
 * }
 * </pre>
 *
 * <p>Constructors, lifecycle methods and tests receive the broker as a {@link JumpMq} parameter. Nested test classes
 * share the broker of their enclosing class.
 */
@SuppressWarnings("deprecation") // JUnit 5 lacks the replacements that JUnit 6 has for two parts of the Store API.
public final class JumpMqExtension implements BeforeAllCallback, ParameterResolver {
    private static final ExtensionContext.Namespace NAMESPACE =
            ExtensionContext.Namespace.create(JumpMqExtension.class);

    private final Consumer<JumpMq.Builder> configuration;

    /** The broker that was started last, until it is closed. */
    private @Nullable Running current;

    /** A broker with default settings, which keeps everything in memory. */
    public JumpMqExtension() {
        this(builder -> {});
    }

    /** For a static {@code @RegisterExtension} field: {@code configuration} adjusts the broker before it starts. */
    public JumpMqExtension(Consumer<JumpMq.Builder> configuration) {
        this.configuration = Objects.requireNonNull(configuration, "configuration");
    }

    /**
     * The broker of the running test class, for code that cannot take a parameter, such as Spring's {@code
     * DynamicPropertySource}. If it is called before the test class has started, it starts the broker that the class
     * will get.
     */
    public synchronized JumpMq broker() {
        return (current == null ? start() : current).broker;
    }

    @Override
    public void beforeAll(ExtensionContext context) {
        broker(context);
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return parameter.getParameter().getType() == JumpMq.class;
    }

    @Override
    public JumpMq resolveParameter(ParameterContext parameter, ExtensionContext context) {
        return broker(context);
    }

    /** Starts the broker on first use: with a per-class lifecycle, the constructor runs before {@link #beforeAll}. */
    private JumpMq broker(ExtensionContext context) {
        ExtensionContext testClass = context;
        while (testClass.getTestMethod().isPresent()) {
            testClass = testClass.getParent().orElseThrow();
        }
        Running running =
                testClass.getStore(NAMESPACE).getOrComputeIfAbsent(Running.class, key -> assign(), Running.class);
        return Objects.requireNonNull(running).broker;
    }

    /**
     * Gives a test class the broker that was started early, or else a new one. Classes that inherit one extension may
     * run in parallel, and each still gets its own broker.
     */
    private synchronized Running assign() {
        Running running = current == null || current.isAssigned ? start() : current;
        running.isAssigned = true;
        return running;
    }

    private Running start() {
        JumpMq.Builder builder = JumpMq.builder().port(0);
        configuration.accept(builder);
        current = new Running(builder.start());
        return current;
    }

    private synchronized void forget(Running closed) {
        if (closed.equals(current)) {
            current = null;
        }
    }

    /**
     * A running broker, which JUnit closes after the test class: through CloseableResource before JUnit 5.13, and
     * through AutoCloseable since.
     */
    private final class Running implements AutoCloseable, ExtensionContext.Store.CloseableResource {
        private final JumpMq broker;
        private boolean isAssigned;

        Running(JumpMq broker) {
            this.broker = broker;
        }

        @Override
        public void close() {
            forget(this);
            broker.close();
        }
    }
}
