package workers;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URLConnection;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;

/** The work of a handler that makes requests. request_scenario.py describes it. */
final class Handler {
    private static final ScheduledExecutorService TIMER = Executors.newScheduledThreadPool(8);

    interface Requests {
        void send(String verb, long ms) throws IOException;
    }

    private Handler() {}

    /** Throws if the message must be requeued, which includes that it has postponed it or backed off. */
    static void work(String job, Map<String, Object> headers, Requests requests) {
        Future<?> lease = TIMER.scheduleWithFixedDelay(() -> extend(requests), 1, 1, SECONDS);
        try {
            String[] wait = ask(job + " " + headers.getOrDefault("x-postponed-count", 0)).split(" ");
            if (wait.length == 2) {
                requests.send(wait[0], Long.parseLong(wait[1]));
                throw new IllegalStateException("the job must wait");
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            lease.cancel(false);
        }
    }

    private static void extend(Requests requests) {
        try {
            requests.send("extend", 5000);
        } catch (IOException | RuntimeException e) { // It would end the timer.
            System.err.println("cannot extend: " + e);
        }
    }

    private static String ask(String question) throws IOException {
        URLConnection call = URI.create(System.getenv("SERVICE")).toURL().openConnection();
        call.setDoOutput(true);
        call.getOutputStream().write(question.getBytes(UTF_8));
        try (InputStream answer = call.getInputStream()) {
            return new String(answer.readAllBytes(), UTF_8);
        }
    }
}
