package io.jumpmq.app;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.DefaultConsumer;
import io.jumpmq.testing.Timeouts;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The rules that all actions and pages of the web UI follow, each tested in a real {@link Browser}. */
@Tag("slow")
class WebUiActionsIT {
    private final JumpMq broker =
            JumpMq.builder().host("127.0.0.1").port(0).management(0).start();

    @TempDir
    private Path folder = Path.of("");

    private Channel channel;

    @BeforeEach
    void connect() throws Exception {
        Browser.assumeInstalled(folder);
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(broker.uri());
        factory.setAutomaticRecoveryEnabled(false);
        Connection worker = factory.newConnection("worker");
        channel = worker.createChannel();
    }

    @AfterEach
    void stop() {
        broker.close();
    }

    private void play(String scenario) throws Exception {
        Browser.play("web-ui-actions.js", scenario, broker, folder);
    }

    private void declareStuckKeys() throws Exception {
        Map<String, Object> arguments = Map.of(
                "x-queue-type",
                "elastic",
                "x-tenant-word",
                1,
                "x-dead-letter-exchange",
                "missing",
                "x-outage-detection",
                false,
                "x-delayed-retry-min",
                3_600_000,
                "x-delayed-retry-max",
                3_600_000);
        channel.queueDeclare("jobs", true, false, false, arguments);
        channel.queueBind("jobs", "amq.topic", "#");
        channel.confirmSelect();
        for (int i = 0; i < 25; i++) {
            String key = "t" + i % 2 + ".key-" + i;
            channel.basicPublish("amq.topic", key, null, new byte[1]);
            channel.basicPublish("amq.topic", key, null, new byte[1]);
            channel.waitForConfirmsOrDie(Timeouts.MILLIS);
            channel.basicReject(channel.basicGet("jobs", false).getEnvelope().getDeliveryTag(), true);
        }
    }

    @Test
    void everyDestructiveActionSaysHowManyAsksAgainIfMoreAndActsOnce() throws Exception {
        channel.queueDeclare("private", false, true, false, null);
        declareStuckKeys();
        play("questions");
    }

    @Test
    void everyPagePrintsTheBrokersAdviceWithItsCommandAndButtons() throws Exception {
        channel.exchangeDeclare("orders", "x-consistent-hash");
        channel.queueDeclare("left", true, false, false, null);
        channel.queueBind("left", "orders", "1");
        for (String key : List.of("a", "b", "c")) {
            channel.basicPublish("orders", key, null, new byte[1]);
        }
        channel.queueDeclare("served", true, false, false, null);
        channel.queueBind("served", "orders", "1");
        channel.basicConsume("served", true, new DefaultConsumer(channel));
        play("advice");
    }

    @Test
    void aHangingConsumerGetsNoSecondAdviceAboutBatches() throws Exception {
        play("hang");
    }

    @Test
    void noPageShowsOldValuesAsCurrentBesideAnError() throws Exception {
        declareStuckKeys();
        play("oldValues");
    }

    @Test
    void everyChangeOfALargeRingCanBeReadInASmallWindow() throws Exception {
        channel.exchangeDeclare("crowd", "x-consistent-hash");
        for (int i = 0; i < 48; i++) {
            String queue = "crowd-" + i;
            channel.queueDeclare(queue, true, false, false, Map.of("x-single-active-consumer", true));
            channel.queueBind(queue, "crowd", Integer.toString(100 + i));
            if (i < 47) {
                channel.basicConsume(queue, false, new DefaultConsumer(channel));
            }
        }
        play("largeRing");
    }
}
