package io.jumpmq.bench.suite;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.rabbitmq.perf.PerfTest;
import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/** The load generators. Both take PerfTest's options, and print a line of rates each second. */
enum Client {
    /** RabbitMQ's PerfTest. It runs in this JVM, so that its JIT warm-up affects only the first workloads. */
    PERF_TEST {
        @Override
        int execute(List<String> options, Consumer<String> lines) {
            options.addAll(List.of("--skip-binding-queues", "--disable-connection-recovery"));
            AtomicInteger status = new AtomicInteger();
            PrintStream console = new PrintStream(new Lines(lines), true, UTF_8);
            PerfTest.main(
                    options.toArray(String[]::new),
                    new PerfTest.PerfTestOptions()
                            .setSystemExiter(status::set)
                            .setConsoleOut(console)
                            .setConsoleErr(console));
            return status.get();
        }
    },

    /**
     * {@code jumpmq perf} of the current build. It writes frames in batches, so that the broker and not the client is
     * the bottleneck.
     */
    BATCHING {
        @Override
        int execute(List<String> options, Consumer<String> lines) throws IOException {
            options.addAll(0, List.of(Settings.jumpMq().toString(), "perf"));
            Process process =
                    new ProcessBuilder(options).redirectErrorStream(true).start();
            try (BufferedReader output = process.inputReader(UTF_8)) {
                output.lines().forEach(lines);
                return process.onExit().join().exitValue();
            } finally {
                process.destroyForcibly();
            }
        }
    };

    abstract int execute(List<String> options, Consumer<String> lines) throws IOException;

    /** Runs the load generator until it exits, and passes each line of its output to the listener as it is printed. */
    void run(Broker broker, Topology topology, String options, Consumer<String> listener) throws IOException {
        String all = "-h " + broker.uri() + " " + topology.options() + " " + options;
        StringBuilder output = new StringBuilder();
        int status = execute(new ArrayList<>(Commands.words(all)), line -> {
            output.append(line).append('\n');
            listener.accept(line);
        });
        if (status != 0) {
            throw new IOException(this + " " + all + " exited with " + status + ":\n" + output);
        }
    }

    /** An output stream that passes its complete lines to a listener at each flush. */
    private static final class Lines extends ByteArrayOutputStream {
        private final Consumer<String> listener;

        Lines(Consumer<String> listener) {
            this.listener = listener;
        }

        @Override
        public synchronized void flush() {
            String text = toString(UTF_8);
            if (text.endsWith("\n")) {
                reset();
                text.lines().forEach(listener);
            }
        }
    }
}
