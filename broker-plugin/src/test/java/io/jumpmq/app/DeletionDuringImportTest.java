package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.jumpmq.management.Api;
import io.jumpmq.management.definitions.DefinitionFile;
import io.jumpmq.management.definitions.Definitions;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** While a node imports {@code load_definitions}, the clients of its cluster keep working. */
class DeletionDuringImportTest {
    private static final DefinitionFile QUEUES = new DefinitionFile("queues.json", """
            {"queues": [{"vhost": "/", "name": "deleted"}, {"vhost": "/", "name": "other"}]}
            """.getBytes(UTF_8));

    private static final DefinitionFile BINDINGS = new DefinitionFile("bindings.json", """
            {"bindings": [{"vhost": "/", "source": "amq.fanout", "destination": "deleted"},
                          {"vhost": "/", "source": "amq.fanout", "destination": "other"}]}
            """.getBytes(UTF_8));

    /** The import logs each file's summary on its own thread, before it begins the next file. */
    private static void loadWithDeletionAfterFirstFile(Definitions definitions, Api client) {
        Logger logger = (Logger) LoggerFactory.getLogger("jumpmq.definitions");
        AppenderBase<ILoggingEvent> deleter = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                if (event.getFormattedMessage().equals("Definitions: Imported 2 queues.")) {
                    client.delete("queues/%2F/deleted");
                }
            }
        };
        deleter.start();
        logger.addAppender(deleter);
        try {
            definitions.load(List.of(QUEUES, BINDINGS), false);
        } finally {
            logger.detachAppender(deleter);
        }
    }

    @Test
    void theBindingOfAQueueThatIsDeletedMeanwhileIsSkippedButOneOfAnUnknownQueueIsRefused() {
        try (JumpMq broker =
                        JumpMq.builder().host("127.0.0.1").port(0).management(0).start();
                CapturedLog log = new CapturedLog("jumpmq.definitions")) {
            Definitions definitions = new Definitions(broker.running().node());

            loadWithDeletionAfterFirstFile(definitions, Api.of(broker));

            assertThat(Api.of(broker)
                            .get("exchanges/%2F/amq.fanout/bindings/source")
                            .json()
                            .findValuesAsText("destination"))
                    .containsExactly("other");
            assertThat(log.lines())
                    .anyMatch(line -> line.matches("WARN.*deleted during the import: no queue 'deleted'.*"));
            assertThatThrownBy(() -> definitions.load(List.of(BINDINGS), false))
                    .hasMessageContaining("no queue 'deleted'");
        }
    }
}
