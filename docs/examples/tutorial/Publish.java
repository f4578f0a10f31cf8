// Publish.java
import static java.nio.charset.StandardCharsets.UTF_8;

import com.rabbitmq.client.*;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.*;
import java.util.concurrent.*;
import javax.net.ssl.SSLContext;

public class Publish implements AutoCloseable {
    static final String NAME = "publisher " + ManagementFactory.getRuntimeMXBean().getName(); // PID@HOST
    static final long PATIENCE_NANOS = TimeUnit.MINUTES.toNanos(4); // The queue remembers an id for five.

    private final String[] uris;
    private final List<String> unroutable = new CopyOnWriteArrayList<>();
    private int attempts;
    private Connection connection;
    private Channel channel;
    private CompletableFuture<ShutdownSignalException> broken;

    public Publish(String... uris) {
        this.uris = uris;
    }

    /** Returns once queues have all messages. If it throws, some may have arrived all the same. */
    public synchronized void publish(String exchange, Map<String, byte[]> bodyByKey) throws Exception {
        Map<String, AMQP.BasicProperties> properties = new HashMap<>();
        bodyByKey.keySet().forEach(key -> properties.put(key, MessageProperties.PERSISTENT_BASIC.builder()
                .headers(Map.of("x-deduplication-header", UUID.randomUUID().toString())).build()));
        long began = System.nanoTime();
        while (true) {
            try {
                if (connection == null) connect();
                unroutable.clear();
                for (var message : bodyByKey.entrySet()) {
                    channel.basicPublish(exchange, message.getKey(), true, properties.get(message.getKey()), message.getValue());
                }
                if (!channel.waitForConfirms(30_000)) throw new IOException("the broker has refused a message");
                if (broken.isDone()) throw broken.get(); // A recovered channel knows nothing of these messages.
                if (!unroutable.isEmpty()) throw new IllegalStateException("no queue for " + unroutable);
                return;
            } catch (IOException | TimeoutException | ShutdownSignalException e) {
                close();
                boolean isMistake = e instanceof ShutdownSignalException closed && !closed.isHardError();
                if (isMistake || System.nanoTime() - began > PATIENCE_NANOS) throw e;
                System.err.println(e + "; sending again in 1 s");
                Thread.sleep(1000);
            }
        }
    }

    private void connect() throws Exception {
        String uri = uris[attempts++ % uris.length];
        ConnectionFactory factory = new ConnectionFactory();
        if (uri.startsWith("amqps:")) {
            factory.useSslProtocol(SSLContext.getDefault());
            factory.enableHostnameVerification();
        }
        factory.setUri(uri);
        factory.setChannelRpcTimeout(30_000);
        connection = factory.newConnection(NAME);
        channel = connection.createChannel();
        broken = new CompletableFuture<>();
        channel.addShutdownListener(broken::complete);
        channel.addReturnListener(returned -> unroutable.add(returned.getRoutingKey())); // It precedes the confirm.
        channel.confirmSelect();
    }

    @Override
    public synchronized void close() {
        if (connection != null) connection.abort(1000);
        connection = null;
    }

    public static void main(String[] args) throws Exception {
        if (args.length < 3) {
            System.err.println("usage: Publish.java EXCHANGE EVENT KEY...");
            System.exit(1);
        }
        Map<String, byte[]> batch = new LinkedHashMap<>();
        List.of(args).subList(2, args.length).forEach(key -> batch.put(key, args[1].getBytes(UTF_8)));
        try (Publish publisher = new Publish(System.getenv().getOrDefault("AMQP_URI", "amqp://localhost").split(","))) {
            publisher.publish(args[0], batch);
        }
        System.out.println(batch.size() + " confirmed");
    }
}
