package io.jumpmq.crash;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.rabbitmq.qpid.protonj2.client.Client;
import com.rabbitmq.qpid.protonj2.client.Connection;
import com.rabbitmq.qpid.protonj2.client.ConnectionOptions;
import com.rabbitmq.qpid.protonj2.client.Delivery;
import com.rabbitmq.qpid.protonj2.client.Message;
import com.rabbitmq.qpid.protonj2.client.Receiver;
import com.rabbitmq.qpid.protonj2.client.ReceiverOptions;
import com.rabbitmq.qpid.protonj2.client.Sender;
import com.rabbitmq.qpid.protonj2.client.Tracker;
import com.rabbitmq.qpid.protonj2.client.exceptions.ClientException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** AMQP 1.0 clients that publish to the ring "hash" and consume, until they are closed or the broker dies. */
final class Amqp10Load {
    private static final long PATIENCE_SECONDS = 60;
    private static final int MAX_OPEN = 200;

    /** This is short, because a killed broker never answers a close. */
    private static final int CLOSE_MILLIS = 500;

    private static final long PAUSE_NANOS = 50_000;

    /**
     * How often a waiting thread checks whether it must stop, because the client does not wake it when the broker is
     * killed.
     */
    private static final int LOOK_MILLIS = 50;

    /** Records what was published and delivered. Any thread may call it. */
    interface Ledger {
        void published(String name);

        void accepted(String name);

        /** Records a delivery, and may accept it within this call. */
        void delivered(String name, String queue, String exchange, String key, Acceptance acceptance)
                throws ClientException;
    }

    interface Acceptance {
        void send() throws ClientException;
    }

    private final Client client = Client.create();
    private final Connection connection;
    private final Sender sender;
    private final Ledger ledger;
    private final List<Thread> threads = new ArrayList<>();
    private volatile boolean closed;

    /** Connects, and prepares to publish. */
    Amqp10Load(int port, Ledger ledger) throws Exception {
        this.ledger = ledger;
        connection = client.connect(
                "127.0.0.1",
                port,
                new ConnectionOptions().user("guest").password("guest").closeTimeout(CLOSE_MILLIS));
        sender = connection.openAnonymousSender().openFuture().get(PATIENCE_SECONDS, TimeUnit.SECONDS);
    }

    private interface Work {
        void run() throws ClientException;
    }

    private void start(String name, Work work) {
        Thread thread = new Thread(
                () -> {
                    try {
                        work.run();
                    } catch (ClientException | IllegalStateException e) {
                        // The broker has died, or the clients were closed.
                    }
                },
                name);
        thread.start();
        threads.add(thread);
    }

    /**
     * Publishes with the same routing keys as the AMQP 0-9-1 publishers.
     *
     * @param first the number of the first message; each body begins with the name {@code hash10:NUMBER} and a
     *     semicolon
     * @param publishes whether to continue
     */
    void publish(int first, int count, BooleanSupplier publishes) {
        start("publisher-10", () -> {
            ArrayDeque<Sent> open = new ArrayDeque<>();
            try {
                SplittableRandom sizes = new SplittableRandom(first);
                for (int i = 0; i < count && goesOn(publishes); i++) {
                    String name = "hash10:" + (first + i);
                    byte[] body = java.util.Arrays.copyOf((name + ";").getBytes(UTF_8), 30 + sizes.nextInt(2000));
                    ledger.published(name);
                    open.add(new Sent(
                            name,
                            sender.send(Message.create(body).durable(true).to("/exchanges/hash/key-" + i % 500))));
                    while (settle(open) > MAX_OPEN && goesOn(publishes)) {
                        LockSupport.parkNanos(PAUSE_NANOS);
                    }
                }
            } finally {
                settle(open);
            }
        });
    }

    private boolean goesOn(BooleanSupplier publishes) {
        return !closed && publishes.getAsBoolean();
    }

    private record Sent(String name, Tracker tracker) {}

    /** Reports the messages that the broker has accepted, and returns how many are still unanswered. */
    private int settle(ArrayDeque<Sent> open) {
        open.removeIf(sent -> {
            if (!sent.tracker.remoteSettled()) {
                return false;
            }
            if (sent.tracker.remoteState().isAccepted()) {
                ledger.accepted(sent.name);
            }
            return true;
        });
        return open.size();
    }

    void consume(String queue) throws Exception {
        Receiver receiver = connection
                .openReceiver(
                        "/queues/" + queue,
                        new ReceiverOptions().creditWindow(50).autoAccept(false))
                .openFuture()
                .get(PATIENCE_SECONDS, TimeUnit.SECONDS);
        start("consumer-10", () -> {
            while (!closed) {
                Delivery delivery = receiver.receive(LOOK_MILLIS, TimeUnit.MILLISECONDS);
                if (delivery == null) {
                    continue;
                }
                Message<byte[]> message = delivery.message();
                String text = new String(message.body(), UTF_8);
                ledger.delivered(
                        text.substring(0, text.indexOf(';')),
                        queue,
                        String.valueOf(message.annotation("x-exchange")),
                        String.valueOf(message.annotation("x-routing-key")),
                        delivery::accept);
            }
        });
    }

    /** After this, all earlier acceptances have reached the broker, if it is still running. */
    void close() throws InterruptedException {
        closed = true;
        client.close();
        for (Thread thread : threads) {
            thread.join(TimeUnit.SECONDS.toMillis(PATIENCE_SECONDS));
        }
    }
}
