package io.jumpmq.session.amqp091;

import static io.jumpmq.conformance.TestedBroker.expected;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.testing.Timeouts;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Plays the scripts in {@code session}, which list a client's frames and the expected answers, in simulated time. With
 * {@code -Dbroker.uri=amqp://…} they are played against that broker, except for scripts that advance the time or in
 * which JumpMQ differs. A line that begins with {@code [JumpMQ]} or {@code [RabbitMQ]} applies only to that broker.
 */
class ConversationTest {
    private static final @Nullable String URI_OF_BROKER = System.getProperty("broker.uri");

    static List<Path> scripts() throws IOException {
        try (Stream<Path> files = Files.list(Path.of("src/test/resources/session"))) {
            return files.sorted().toList();
        }
    }

    /** Lines for the other broker become empty, so that a failure names the right line number. */
    private static List<String> lines(Path script) throws IOException {
        String tested = expected("[JumpMQ]", "[RabbitMQ]");
        String other = expected("[RabbitMQ]", "[JumpMQ]");
        return Files.readAllLines(script).stream()
                .map(line -> line.startsWith(other) ? "" : line)
                .map(line -> line.startsWith(tested)
                        ? line.substring(tested.length()).strip()
                        : line)
                .toList();
    }

    @ParameterizedTest
    @MethodSource("scripts")
    void theBrokerSendsTheAnswersThatTheScriptExpects(Path script) throws IOException {
        List<String> lines = lines(script);
        if (URI_OF_BROKER == null) {
            SteppedBroker broker = new SteppedBroker();
            new ScriptedConversation(script.getFileName().toString(), new SteppedPeer(broker)).play(lines);
            assertThat(broker.failures()).isEmpty();
        } else {
            Assumptions.assumeTrue(
                    lines.stream().noneMatch(line -> line.startsWith("@") || line.startsWith("# JumpMQ only")));
            try (SocketPeer peer = new SocketPeer(URI.create(URI_OF_BROKER))) {
                new ScriptedConversation(script.getFileName().toString(), peer).play(lines);
            }
        }
    }

    /** A client sees no difference when all queues run on another node. */
    @ParameterizedTest
    @MethodSource("scripts")
    void theBrokerSendsTheSameAnswersWithRemoteQueues(Path script) throws IOException {
        Assumptions.assumeTrue(URI_OF_BROKER == null);
        TwoNodes nodes = TwoNodes.allQueuesFar();
        new ScriptedConversation(script.getFileName().toString(), new SteppedPeer(nodes.near)).play(lines(script));
        assertThat(nodes.near.vhost().queues()).noneMatch(queue -> queue.port().isHere());
        assertThat(nodes.failures()).isEmpty();
    }

    /**
     * A peer on a real socket. It waits only for expected answers, so an extra answer is detected only when the next
     * one is expected.
     */
    private static final class SocketPeer implements ScriptedConversation.Peer, AutoCloseable {

        private final Socket socket;
        private final DataInputStream in;
        private boolean closed;

        SocketPeer(URI uri) throws IOException {
            socket = new Socket(uri.getHost(), uri.getPort());
            socket.setSoTimeout(Timeouts.MILLIS);
            socket.setTcpNoDelay(true);
            in = new DataInputStream(socket.getInputStream());
        }

        @Override
        public void send(byte[] bytes) throws IOException {
            socket.getOutputStream().write(bytes);
        }

        @Override
        public byte @Nullable [] next() throws IOException {
            try {
                byte[] head = in.readNBytes(7);
                if (head.length < 7) {
                    closed = true;
                    return null;
                }
                int rest = head[0] == 'A' ? 1 : ByteBuffer.wrap(head, 3, 4).getInt() + 1;
                byte[] frame = Arrays.copyOf(head, head.length + rest);
                in.readFully(frame, head.length, rest);
                return frame;
            } catch (EOFException | SocketException e) {
                closed = true;
                return null;
            } catch (SocketTimeoutException e) {
                return null;
            }
        }

        @Override
        public byte @Nullable [] pending() throws IOException {
            return in.available() > 0 ? next() : null;
        }

        @Override
        public boolean isClosed() {
            return closed;
        }

        @Override
        public void advance(long millis) {
            throw new UnsupportedOperationException("nobody moves this broker's clock");
        }

        @Override
        public void hangUp() throws IOException {
            socket.close();
        }

        @Override
        public void close() throws IOException {
            socket.close();
        }
    }
}
