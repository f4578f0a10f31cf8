package workers;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URLConnection;
import java.nio.charset.StandardCharsets;

/** The work of a handler: a call that fails or hangs when driver.py says so. */
final class Service {
    private Service() {}

    static void call(String jobs) {
        try {
            URLConnection call = URI.create(System.getenv("SERVICE")).toURL().openConnection();
            call.setDoOutput(true);
            call.getOutputStream().write(jobs.getBytes(StandardCharsets.UTF_8));
            call.getInputStream().close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
