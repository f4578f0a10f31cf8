package io.jumpmq.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.jumpmq.app.JumpMq;
import io.jumpmq.testing.Timeouts;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Each nested class uses the extension as an application's test class would. */
class JumpMqExtensionTest {
    /** The tests leave these open, so that only the broker's shutdown closes them. */
    private static final List<Connection> CONNECTIONS = new CopyOnWriteArrayList<>();

    private static Channel connect(JumpMq broker, String user) throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setAutomaticRecoveryEnabled(false);
        factory.setUri(broker.uri());
        factory.setUsername(user);
        factory.setPassword(user);
        Connection connection = factory.newConnection();
        CONNECTIONS.add(connection);
        return connection.createChannel();
    }

    /** Leaves a message behind, on which the next class would fail if it got the same broker. */
    private static void assertFresh(Channel channel) throws Exception {
        assertThat(channel.queueDeclare("orders", true, false, false, null).getMessageCount())
                .isZero();
        channel.confirmSelect();
        channel.basicPublish("", "orders", null, new byte[1]);
        channel.waitForConfirmsOrDie(Timeouts.SECONDS * 1000L);
        assertThat(channel.messageCount("orders")).isOne();
    }

    @AfterAll
    static void everyBrokerWasClosedAfterItsClass() {
        await().atMost(Duration.ofSeconds(Timeouts.SECONDS))
                .untilAsserted(() -> assertThat(CONNECTIONS).noneMatch(Connection::isOpen));
    }

    @Nested
    @ExtendWith(JumpMqExtension.class)
    class WithDefaults {
        private static JumpMq ofTheClass;

        @BeforeAll
        static void remember(JumpMq broker) {
            ofTheClass = broker;
        }

        @Test
        void aFreshBrokerServesOnAFreePort(JumpMq broker) throws Exception {
            assertThat(broker.port()).isNotEqualTo(JumpMq.DEFAULT_PORT);
            assertThat(broker.managementPort()).isEqualTo(-1);
            assertFresh(connect(broker, "guest"));
        }

        @RepeatedTest(2)
        void allTestsShareTheBroker(JumpMq broker) {
            assertThat(broker).isSameAs(ofTheClass);
        }

        @Nested
        class Inner {
            @Test
            void sharesTheBrokerOfItsEnclosingClass(JumpMq broker) {
                assertThat(broker).isSameAs(ofTheClass);
            }
        }
    }

    @Nested
    class StartedEarly {
        @RegisterExtension
        static final JumpMqExtension BROKER = new JumpMqExtension();

        private static final JumpMq EARLY = BROKER.broker();

        @Test
        void aBrokerStartedByStaticCodeIsTheOneThatTheTestsReceive(JumpMq broker) throws Exception {
            assertThat(broker).isSameAs(EARLY).isSameAs(BROKER.broker());
            assertFresh(connect(broker, "guest"));
        }
    }

    @Nested
    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    class Configured {
        @RegisterExtension
        static final JumpMqExtension BROKER = new JumpMqExtension(builder -> builder.user("app", "app"));

        private final JumpMq fromTheConstructor;

        Configured(JumpMq broker) {
            fromTheConstructor = broker;
        }

        @Test
        void aFreshBrokerHasTheConfiguredUser(JumpMq broker) throws Exception {
            assertThat(broker).isSameAs(fromTheConstructor).isSameAs(BROKER.broker());
            assertFresh(connect(broker, "app"));
        }
    }
}
