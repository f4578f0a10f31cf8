package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.DefaultConsumer;
import io.jumpmq.app.JumpMq;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/**
 * No order of events lets {@code x-retire-after} give the user app the message of the queue payroll, which that user may
 * bind but not read. {@link PermissionTableTest} has the single requests.
 */
class RetirementPermissionsTest {
    private static final String RING = "app.ring";

    private final List<String> log = new CopyOnWriteArrayList<>();
    private final Logger logger = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
    private final AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
            log.add(event.getFormattedMessage());
        }
    };

    private final JumpMq broker =
            JumpMq.builder().host("127.0.0.1").port(0).management(0).start();
    private final Api api = Api.of(broker);
    private Connection administrator;
    private Connection app;

    @BeforeEach
    void declare() throws Exception {
        appender.start();
        logger.addAppender(appender);
        api.put("vhosts/v", "{}");
        api.put("users/app", "{\"password\": \"app\", \"tags\": \"\"}");
        broker.setPermissions("v", "guest", ".*", ".*", ".*");
        broker.setPermissions("v", "app", "^app", ".*", "^app");
        administrator = AmqpOperations.connect(broker, "guest");
        app = AmqpOperations.connect(broker, "app");
        Channel channel = administrator.createChannel();
        AmqpOperations.run(channel, List.of("declare-queue", "payroll"));
        AmqpOperations.run(channel, List.of("publish", "amq.default", "payroll"));
    }

    @AfterEach
    void stop() {
        logger.detachAppender(appender);
        app.abort();
        administrator.abort();
        broker.close();
    }

    @Test
    void aBindThatDoesNotWaitForTheRingsDeclarationIsRefused() throws Exception {
        for (int attempt = 0; attempt < 50; attempt++) {
            String ring = RING + attempt;
            Channel channel = app.createChannel();
            channel.exchangeDeclareNoWait(ring, "x-consistent-hash", false, false, false, Map.of("x-retire-after", 1));

            assertThatThrownBy(() -> channel.queueBind("payroll", ring, "1"))
                    .hasStackTraceContaining("read access to queue 'payroll'");
        }
    }

    @Test
    void anAdministratorsLaterPolicyRetiresTheQueueOnlyOnceTheUserMayReadIt() throws Exception {
        Channel channel = app.createChannel();
        channel.exchangeDeclare(RING, "x-consistent-hash");
        channel.queueDeclare("app.own", true, false, false, null);
        channel.queueBind("app.own", RING, "1");
        channel.queueBind("payroll", RING, "1");
        channel.basicConsume("app.own", true, new DefaultConsumer(channel));
        Channel observer = administrator.createChannel();

        broker.setPolicy("v", "all", "", 0, Map.of("retire-after", 1));

        await().untilAsserted(() -> assertThat(log)
                .anyMatch(line -> line.contains("cannot retire: user 'app' may bind it but not read it")));
        assertThat(observer.messageCount("payroll")).isOne();

        broker.setPermissions("v", "app", "^app", ".*", ".*");
        await().until(() -> observer.messageCount("payroll") == 0);
    }
}
