package io.jumpmq.bench;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.DoubleSummaryStatistics;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.StringJoiner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Measures a message's CPU cost as the number of queues, connections or publishers, or the size of bodies, grows. It
 * writes a Markdown table and a chart. The brokers must already run on this Linux machine. {@code jumpmq perf} loads
 * each in turn for {@code DURATION} seconds (3) at each point. {@code JUMPMQ} names the launcher, {@code ./jumpmq} by
 * default. Run it as a single source file:
 *
 * <pre>java stats-tests/src/bench/java/io/jumpmq/bench/Scale.java queues|connections|publishers|sizes|cores PICTURE
 * NAME=URI,PID[,MOST] …</pre>
 *
 * <p>{@code PID} is the process whose CPU and memory count, and a broker is skipped at points beyond {@code MOST}.
 * Publishers at full rate wait for confirms, because a message that is still in a socket has cost nothing yet.
 */
public final class Scale {
    private static final String LAUNCHER = System.getenv().getOrDefault("JUMPMQ", "./jumpmq");
    private static final String SECONDS = System.getenv().getOrDefault("DURATION", "3");

    /** How many idle connections are opened at a time. */
    private static final int BATCH = 100;

    private static final int CORES = Runtime.getRuntime().availableProcessors();

    private Scale() {}

    private enum Curve {
        /**
         * All messages go through one ring, without consumers. The queues hold 10,000 messages together, and drop their
         * oldest.
         */
        QUEUES("queues on a ring", 1, 10, 100, 1_000, 10_000) {
            @Override
            String load(int x) {
                return "-e ring-" + x + " -t x-consistent-hash --queue-pattern ring-" + x + "-%d --queue-pattern-to "
                        + x + " --queue-args x-max-length=" + 10_000 / x + " -y 0 -K -s 1000 -c 2000";
            }
        },
        /** One publisher and one consumer move 5,000 messages a second, and all other connections are idle. */
        CONNECTIONS("open connections", 1, 10, 100, 1_000, 10_000) {
            @Override
            String load(int x) {
                return "-u scale --durable -a -s 1000 -r 5000";
            }
        },
        PUBLISHERS("publishers to one queue", 1, 3, 10, 30, 100) {
            @Override
            String load(int x) {
                return "-u scale --durable -a -s 1000 -x " + x + " -c " + 2_000 / x;
            }
        },
        SIZES("bytes of a body", 16, 128, 1 << 10, 8 << 10, 64 << 10, 1 << 20) {
            @Override
            String load(int x) {
                return "-u scale --durable -a -s " + x + " -c " + Math.min(2_000, (8 << 20) / x);
            }
        },
        /** {@code taskset} limits the broker's cores. The curve ends at the number that this machine has. */
        CORES("cores", 1, 2, 4, 8, 16) {
            @Override
            String load(int x) {
                return "-e cores -t x-consistent-hash --durable --queue-pattern cores-%d --queue-pattern-to 16"
                        + " -y 16 -a -K -s 1000 -c 250 -x 16";
            }
        };

        private final String axis;

        @SuppressWarnings("ImmutableEnumChecker") // The array is never modified.
        private final int[] points;

        Curve(String axis, int... points) {
            this.axis = axis;
            this.points = points;
        }

        /** The options of {@code jumpmq perf} for this number of queues, connections, publishers, bytes or cores. */
        abstract String load(int x);
    }

    private record Broker(String name, URI uri, long pid, int most) {
        static Broker parse(String argument) {
            String[] parts = argument.substring(argument.indexOf('=') + 1).split(",", -1);
            return new Broker(
                    argument.substring(0, argument.indexOf('=')),
                    URI.create(parts[0]),
                    Long.parseLong(parts[1]),
                    parts.length > 2 ? Integer.parseInt(parts[2]) : Integer.MAX_VALUE);
        }

        /**
         * The CPU time in Linux's ticks of 10 ms. The JIT compilers are left out, because their work does not grow with
         * the load.
         */
        long cpuTicks() throws IOException {
            Path process = Path.of("/proc/" + pid);
            long ticks = ticks(Files.readString(process.resolve("stat")));
            try (DirectoryStream<Path> threads = Files.newDirectoryStream(process.resolve("task"))) {
                for (Path thread : threads) {
                    try {
                        String stat = Files.readString(thread.resolve("stat"));
                        ticks -= stat.contains(" CompilerThre") ? ticks(stat) : 0;
                    } catch (IOException e) {
                        // The thread has just ended.
                    }
                }
            }
            return ticks;
        }

        private static long ticks(String stat) {
            String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
            return Long.parseLong(fields[11]) + Long.parseLong(fields[12]);
        }

        void holdTo(int cores) throws IOException, InterruptedException {
            run(List.of("taskset", "--all-tasks", "--pid", "--cpu-list", "0-" + (cores - 1), String.valueOf(pid)));
        }

        long residentMegabytes() throws IOException {
            return number("VmRSS:\\s+(\\d+)", Files.readString(Path.of("/proc/" + pid + "/status"))) >> 10;
        }
    }

    private record Cost(double micros, double perSecond, long megabytes) {}

    /** Measures, prints and draws. */
    @SuppressWarnings("SystemOut") // This program prints its results.
    public static void main(String[] arguments) throws Exception {
        Curve curve = Curve.valueOf(arguments[0].toUpperCase(Locale.ROOT));
        List<Broker> brokers =
                Arrays.stream(arguments).skip(2).map(Broker::parse).toList();
        Map<String, Map<Integer, Cost>> all = new LinkedHashMap<>();
        System.out.println("| " + curve.axis + " | "
                + brokers.stream().map(Broker::name).collect(Collectors.joining(" | ")) + " |");
        System.out.println("|---|" + "---|".repeat(brokers.size()));
        for (Broker broker : brokers) {
            measure(curve, curve.points[0], broker); // This warms up the broker's JIT compiler.
        }
        for (int x : curve.points) {
            if (curve == Curve.CORES && x > CORES) {
                break;
            }
            StringJoiner row = new StringJoiner(" | ", "| ", " |").add(format("%,d", x));
            for (Broker broker : brokers) {
                if (x > broker.most) {
                    row.add("");
                    continue;
                }
                Cost cost = measure(curve, x, broker);
                all.computeIfAbsent(broker.name, name -> new LinkedHashMap<>()).put(x, cost);
                row.add(format("%.1f µs; %,.0f/s; %d MB", cost.micros, cost.perSecond, cost.megabytes));
            }
            System.out.println(row);
        }
        Files.writeString(Path.of(arguments[1]), Picture.of(curve, all));
    }

    private static Cost measure(Curve curve, int x, Broker broker) throws Exception {
        List<Socket> idle = new ArrayList<>();
        try {
            if (curve == Curve.CORES) {
                broker.holdTo(x);
            }
            while (curve == Curve.CONNECTIONS && idle.size() < x - 2) {
                connect(broker, Math.min(x - 2 - idle.size(), BATCH), idle);
            }
            load(curve.load(x) + " -C 1", broker); // This run only declares the topology.
            long before = broker.cpuTicks();
            String result = load(curve.load(x) + " -p -z " + SECONDS, broker);
            long ticks = broker.cpuTicks() - before;
            long messages = number("\"sent\" : (\\d+)", result);
            return new Cost(ticks * 1e4 / messages, messages / Double.parseDouble(SECONDS), broker.residentMegabytes());
        } finally {
            if (curve == Curve.CORES) {
                broker.holdTo(CORES);
            }
            for (Socket socket : idle) {
                socket.close();
            }
        }
    }

    private static String load(String options, Broker broker) throws IOException, InterruptedException {
        List<String> command =
                new ArrayList<>(List.of(LAUNCHER, "perf", "--format", "json", "--uri", broker.uri.toString()));
        command.addAll(List.of(options.split(" ", -1)));
        return run(command);
    }

    private static String run(List<String> command) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String result = new String(process.getInputStream().readAllBytes(), UTF_8);
        if (process.waitFor() != 0) {
            throw new IOException(String.join(" ", command) + "\n" + result);
        }
        return result;
    }

    private static long number(String pattern, String text) {
        Matcher matcher = Pattern.compile(pattern).matcher(text);
        if (!matcher.find()) {
            throw new IllegalArgumentException("no " + pattern + " in " + text);
        }
        return Long.parseLong(matcher.group(1));
    }

    /** Opens idle connections as guest. Each sends its whole handshake at once. */
    private static void connect(Broker broker, int count, List<Socket> connections) throws IOException {
        byte[] handshake = handshake();
        int before = connections.size();
        for (int i = 0; i < count; i++) {
            Socket socket = new Socket(broker.uri.getHost(), broker.uri.getPort());
            connections.add(socket);
            socket.getOutputStream().write(handshake);
        }
        for (Socket socket : connections.subList(before, before + count)) {
            DataInputStream in = new DataInputStream(socket.getInputStream());
            for (int answer = 0; answer < 3; answer++) { // Skip connection.start, tune and open-ok.
                in.readNBytes(3);
                in.readNBytes(in.readInt() + 1);
            }
        }
    }

    private static byte[] handshake() {
        ByteBuffer out = ByteBuffer.allocate(256).put(new byte[] {'A', 'M', 'Q', 'P', 0, 0, 9, 1});
        putMethod(out, 10, 11, "\0\0\0\0\5PLAIN\0\0\0\14\0guest\0guest\5en_US");
        putMethod(out, 10, 31, "\7\u00ff\0\2\0\0\0\0"); // 2,047 channels, frames of 128 kB, no heartbeats.
        putMethod(out, 10, 40, "\1/\0\0");
        return Arrays.copyOf(out.array(), out.position());
    }

    private static void putMethod(ByteBuffer out, int type, int id, String arguments) {
        byte[] bytes = arguments.getBytes(ISO_8859_1);
        out.put((byte) 1).putShort((short) 0).putInt(bytes.length + 4);
        out.putShort((short) type).putShort((short) id).put(bytes).put((byte) 0xCE);
    }

    /**
     * A chart of CPU microseconds per message against the quantity that the curve varies. Both axes are logarithmic.
     * The vertical axis runs from 10 to the power {@code low} to 10 to the power {@code high}.
     */
    private record Picture(Curve curve, double low, double high) {
        private static final int WIDTH = 480;
        private static final int HEIGHT = 280;
        private static final int MARGIN = 50;
        private static final List<String> COLORS = List.of("#0a7d5a", "#e8590c", "#4263eb", "#868e96");

        static String of(Curve curve, Map<String, Map<Integer, Cost>> all) {
            DoubleSummaryStatistics powers = all.values().stream()
                    .flatMap(points -> points.values().stream())
                    .collect(Collectors.summarizingDouble(cost -> Math.log10(cost.micros)));
            double low = Math.floor(powers.getMin());
            Picture picture = new Picture(curve, low, Math.max(low + 1, Math.ceil(powers.getMax())));
            StringBuilder svg = new StringBuilder(format("""
                    <svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d" font-family="sans-serif" font-size="11">
                    <rect width="100%%" height="100%%" fill="white"/>
                    <text x="%d" y="16">CPU of the broker for each message, µs</text>
                    """, WIDTH, HEIGHT, MARGIN));
            picture.drawAxes(svg);
            Iterator<String> colors = COLORS.iterator();
            all.forEach((broker, points) -> picture.draw(svg, broker, points, colors.next()));
            return svg.append("</svg>\n").toString();
        }

        private double x(int point) {
            double first = Math.log10(curve.points[0]);
            double last = Math.log10(curve.points[curve.points.length - 1]);
            return MARGIN + (Math.log10(point) - first) / (last - first) * (WIDTH - 2 * MARGIN);
        }

        private double y(double micros) {
            return HEIGHT - MARGIN - (Math.log10(micros) - low) / (high - low) * (HEIGHT - 2 * MARGIN);
        }

        private void drawAxes(StringBuilder svg) {
            for (double power = low; power <= high; power++) {
                double micros = Math.pow(10, power);
                svg.append(format(
                        "<path d=\"M%d %.1fH%d\" stroke=\"#ddd\"/><text x=\"%d\" y=\"%.1f\" text-anchor=\"end\">%s</text>\n",
                        MARGIN,
                        y(micros),
                        WIDTH - MARGIN,
                        MARGIN - 6,
                        y(micros) + 4,
                        format(power < 0 ? "%.1f" : "%,.0f", micros)));
            }
            for (int point : curve.points) {
                svg.append(format(
                        "<text x=\"%.1f\" y=\"%d\" text-anchor=\"middle\">%,d</text>\n",
                        x(point), HEIGHT - MARGIN + 16, point));
            }
            svg.append(format(
                    "<text x=\"%d\" y=\"%d\" text-anchor=\"middle\">%s</text>\n", WIDTH / 2, HEIGHT - 14, curve.axis));
        }

        private void draw(StringBuilder svg, String broker, Map<Integer, Cost> points, String color) {
            StringJoiner line = new StringJoiner(" ");
            double end = 0;
            for (Map.Entry<Integer, Cost> point : points.entrySet()) {
                end = y(point.getValue().micros);
                line.add(format("%.1f,%.1f", x(point.getKey()), end));
            }
            svg.append(format("""
                    <polyline points="%s" fill="none" stroke="%s" stroke-width="2"/>
                    <text x="%d" y="%.1f" fill="%s" text-anchor="end">%s</text>
                    """, line, color, WIDTH - MARGIN, end - 8, color, broker));
        }
    }

    private static String format(String format, Object... values) {
        return String.format(Locale.ROOT, format, values);
    }
}
