package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.management.api.status.ProblemKind;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;

/** The base of the {@link Drill drills}: nodes, jobs, and an operator who reads and pastes what the product prints. */
abstract class DrillScenario {
    static final String Q = "work";

    /** The row {@code dropping} stays for ten minutes. */
    private static final Duration PATIENCE = Duration.ofMinutes(12);

    final List<NodeProcess> nodes = new ArrayList<>();
    final DrillJobs jobs = new DrillJobs();

    @TempDir
    Path folder;

    /** A row as {@code jumpmq problems} prints it. */
    record Row(String head, String cause, String advice, String command) {
        Row advises(String... texts) {
            assertThat(advice).contains(texts);
            return this;
        }

        /** Runs the row's command, and returns its output. */
        String paste() throws Exception {
            return DrillScenario.paste(command);
        }
    }

    @AfterEach
    void killNodes() throws InterruptedException {
        for (NodeProcess node : nodes) {
            node.kill();
        }
        jobs.close();
    }

    NodeProcess add(String name) {
        nodes.add(new NodeProcess(name, folder));
        return nodes.get(nodes.size() - 1);
    }

    NodeProcess startAlone(String... options) throws IOException {
        return add("alone").startWith(List.of(options)).awaitReady();
    }

    /** Declares a durable queue that this node leads, and the exchange of the same name that sends it every message. */
    void declare(NodeProcess node, String queue, Map<String, Object> arguments) throws Exception {
        Channel channel = jobs.channel(node);
        channel.exchangeDeclare(queue, "fanout", true);
        channel.queueDeclare(queue, true, false, false, arguments);
        channel.queueBind(queue, queue, "");
        channel.getConnection().close();
    }

    /** Publishes jobs to {@link #Q}, which take turns among this many keys. */
    void publish(NodeProcess node, int count, int keys) throws Exception {
        jobs.publish(node, Q, i -> "key-" + i % keys, count);
    }

    static CommandLineRun problems(NodeProcess node) {
        return CommandLineRun.of("problems", "--uri=" + node.uri());
    }

    static Row awaitRow(NodeProcess node, ProblemKind kind) {
        Pattern row = Pattern.compile("(?m)^(.* \\(" + kind.text() + "\\))\n  (.*)\n  (.*)\n    (jumpmq .*)$");
        AtomicReference<Row> found = new AtomicReference<>();
        Awaitility.await()
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(250))
                .atMost(Duration.ofMinutes(3))
                .untilAsserted(() -> {
                    String printed = problems(node).out();
                    Matcher match = row.matcher(printed);
                    assertThat(match.find()).as("%s in: %s", kind, printed).isTrue();
                    found.set(new Row(match.group(1), match.group(2), match.group(3), match.group(4)));
                });
        return found.get();
    }

    /** Lets a real shell split a command, runs it, and answers its questions with yes. It must succeed. */
    static String paste(String command) throws Exception {
        CommandLineRun run = pasteAny(command);
        assertThat(run.code()).as("%s: %s%s", command, run.out(), run.err()).isZero();
        return run.out();
    }

    static CommandLineRun pasteAny(String command) throws Exception {
        Process shell = new ProcessBuilder("bash", "-c", "jumpmq() { printf '%s\\0' \"$@\"; }; " + command).start();
        String words = new String(shell.getInputStream().readAllBytes(), UTF_8);
        return CommandLineRun.answering(
                "y\ny\n", words.substring(0, words.length() - 1).split("\0", -1));
    }

    /** The command that a text quotes, and that begins with these words. */
    static String quoted(String text, String words) {
        Matcher command = Pattern.compile("'(jumpmq " + words + "[^']*)'").matcher(text);
        assertThat(command.find()).as("%s in: %s", words, text).isTrue();
        return command.group(1);
    }

    /** Waits until a node's process has ended with a code and a text, and returns its log from that text's line on. */
    static String awaitRefusal(NodeProcess node, int code, String text) {
        assertThat(node.awaitEnd()).as(node::log).isEqualTo(code);
        String log = node.log();
        assertThat(log).contains(text);
        return log.substring(log.lastIndexOf('\n', log.lastIndexOf(text)) + 1);
    }

    static String awaitRefusal(NodeProcess node, String text) {
        return awaitRefusal(node, 2, text);
    }

    /** Ends a drill: no job is missing, and no problem is left. */
    void finish(NodeProcess node) {
        finish(node, 0);
    }

    /** @param announced how many jobs the advice has said would be lost */
    void finish(NodeProcess node, int announced) {
        jobs.awaitDone(announced);
        Awaitility.await()
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(500))
                .atMost(PATIENCE)
                .untilAsserted(() -> assertThat(problems(node).out()).isEqualTo("No problems.\n"));
    }
}
