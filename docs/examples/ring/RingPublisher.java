import static java.nio.charset.StandardCharsets.UTF_8;

import com.rabbitmq.client.*;
import java.io.*;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLContext;

/** Publishes each line "KEY TEXT" of its standard input to the ring "payments", which RingConsumer declares. */
public class RingPublisher implements AutoCloseable {
    private final String[] uris;
    private int attempts;
    private Connection connection;
    private Channel channel;
    private volatile boolean returned;

    public RingPublisher(String... uris) {
        this.uris = uris;
    }

    /** Returns only when the message is confirmed, so that a later one cannot overtake it. A retry can store it twice. */
    public synchronized void publish(String key, byte[] body) throws Exception {
        while (true) {
            try {
                if (connection == null) connect();
                returned = false;
                channel.basicPublish("payments", key, /* mandatory= */ true, MessageProperties.PERSISTENT_BASIC, body);
                if (!channel.waitForConfirms(30_000)) throw new IOException("the broker has refused the message");
                if (returned) throw new IllegalStateException("the ring has no queue for " + key);
                return;
            } catch (IOException | TimeoutException | ShutdownSignalException e) {
                close();
                // Only the channel closes for a mistake that a retry cannot correct, such as a missing exchange.
                if (e instanceof ShutdownSignalException closed && !closed.isHardError()) throw e;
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
        factory.setAutomaticRecoveryEnabled(false); // It would not resend an unconfirmed message.
        factory.setChannelRpcTimeout(30_000);
        connection = factory.newConnection("payments publisher");
        channel = connection.createChannel();
        channel.addReturnListener(message -> returned = true); // A return precedes the confirm.
        channel.confirmSelect();
    }

    @Override
    public synchronized void close() {
        if (connection != null) connection.abort(1000);
        connection = null;
    }

    public static void main(String[] args) throws Exception {
        String[] uris =
                System.getenv().getOrDefault("AMQP_URI", "amqp://localhost").split(",");
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        try (RingPublisher publisher = new RingPublisher(uris)) {
            for (String line = input.readLine(); line != null; line = input.readLine()) {
                String[] fields = line.split(" ", 2);
                publisher.publish(fields[0], (fields.length == 2 ? fields[1] : "").getBytes(UTF_8));
                System.out.println("payments confirmed " + line);
            }
        }
    }
}
