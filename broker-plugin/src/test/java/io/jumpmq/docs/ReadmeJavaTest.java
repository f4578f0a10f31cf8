package io.jumpmq.docs;

import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.jumpmq.testing.Timeouts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Checks that the Java code of the README and of the pages that it leads to equals compiled code, and that it runs. */
class ReadmeJavaTest {
    private static final String BEGIN = "// In ";

    private static List<String> code(Path file) throws IOException {
        return Files.readAllLines(file).stream()
                .map(line -> line.replaceFirst("(?<=\\S) +// .*", "").strip())
                .toList();
    }

    @Test
    void thePagesJavaIsTheCompiledExample() throws IOException {
        List<String> example = code(Path.of("src/test/java/io/jumpmq/docs/ReadmeExample.java"));
        int blocks = 0;
        for (int i = 0; i < example.size(); i++) {
            if (example.get(i).startsWith(BEGIN)) {
                List<String> rest = example.subList(i + 1, example.size());
                assertThat(code(Path.of("..", example.get(i).substring(BEGIN.length()))))
                        .containsSequence(rest.subList(0, rest.indexOf("// End.")));
                blocks++;
            }
        }
        assertThat(blocks).isEqualTo(2);
        assertThat(code(Path.of("../README.md")))
                .filteredOn(line -> line.startsWith("channel."))
                .as("lines of a client's Java")
                .hasSize(4);
    }

    /** RingExampleIT runs this program. */
    @Test
    void theRingsGuideQuotesItsConsumer() throws IOException {
        List<String> quoted = code(Path.of("../docs/ring/publishing.md")).stream()
                .filter(line -> line.startsWith("channel."))
                .toList();

        assertThat(quoted).hasSize(3);
        assertThat(code(Path.of("../docs/examples/ring/RingConsumer.java"))).containsSequence(quoted);
    }

    /** {@link ReadmeIT} runs this program. */
    @Test
    void theLibrarysExampleIsItsProgram() throws IOException {
        assertThat(code(Path.of("../exchange-core/README.md")))
                .containsSequence(code(Path.of("../docs/examples/library/Shards.java")));
    }

    @Test
    void theExampleRunsOnAnEmptyBroker() throws Exception {
        ReadmeExample.embed(new ConnectionFactory(), (Connection connection) -> {
            Channel channel = connection.createChannel();
            channel.confirmSelect();
            ReadmeExample.declareElastic(channel);
            channel.waitForConfirmsOrDie(Timeouts.MILLIS);
            assertThat(channel.messageCount("jobs")).isEqualTo(1);
        });
    }
}
