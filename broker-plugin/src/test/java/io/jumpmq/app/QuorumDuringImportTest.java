package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.jumpmq.management.Api;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** A node of a cluster of two begins to import {@code load_definitions}, and the other node stops. */
@Tag("slow")
class QuorumDuringImportTest {
    private static final byte[] FILE = "{\"queues\": [{\"vhost\": \"/\", \"name\": \"mail\"}]}".getBytes(UTF_8);

    private final List<String> addresses = List.of("127.0.0.1:" + Ports.free(), "127.0.0.1:" + Ports.free());

    @TempDir
    private Path folder;

    private JumpMq.Builder node(int number) {
        Map<String, String> settings = Map.of(
                "cluster.secret_file", folder.resolve("secret").toString(), "cluster.port", addresses.get(number - 1));
        return EmbeddedCluster.builder(number, folder, settings, number == 1 ? null : addresses.get(0));
    }

    /** The import logs a file's name on its own thread, before it reads that file. */
    private JumpMq startSecondWhileStopping(JumpMq first) {
        Logger logger = (Logger) LoggerFactory.getLogger("jumpmq.definitions");
        AppenderBase<ILoggingEvent> stopper = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                first.close();
            }
        };
        stopper.start();
        logger.addAppender(stopper);
        try {
            return node(2).definitions(FILE).start();
        } finally {
            logger.detachAppender(stopper);
        }
    }

    @Test
    void theNodeStartsAndImportsWhenTheQuorumReturns() throws IOException {
        try (JumpMq first = node(1).start()) {
            node(2).start().close();
            try (JumpMq second = startSecondWhileStopping(first);
                    CapturedLog log = new CapturedLog("jumpmq.definitions");
                    JumpMq returned = node(1).start()) {
                await().untilAsserted(
                                () -> assertThat(log.lines()).anyMatch(line -> line.contains("Imported 1 queue")));

                for (JumpMq node : List.of(second, returned)) {
                    await().untilAsserted(
                                    () -> Api.of(node).get("queues/%2F/mail").expect(200));
                }
            }
        }
    }
}
