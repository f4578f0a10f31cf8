package io.jumpmq.store.format;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.queue.log.StateSlot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** An earlier release takes a kind of record that it does not know for damage, unless the format's version tells it better. */
class RecordKindsTest {

    /** The records that implement a sealed interface, each with the types of its fields. */
    private static Stream<String> kinds(Class<?> type) {
        if (type.isSealed()) {
            return Stream.of(type.getPermittedSubclasses()).flatMap(RecordKindsTest::kinds);
        }
        return Stream.of(type.getName().substring(type.getPackageName().length() + 1)
                + Stream.of(type.getRecordComponents())
                        .map(field -> field.getType().getSimpleName())
                        .collect(Collectors.joining(", ", "(", ")")));
    }

    @Test
    void aNewKindOfRecordHasANewFormatVersion() throws IOException {
        List<String> kinds = Stream.of(
                        Stream.of("catalog version " + ClusterRecord.CATALOG_VERSION),
                        Stream.of(Records.class.getDeclaredFields())
                                .filter(field -> field.getType() == byte.class)
                                .map(field -> "record " + field.getName()),
                        Stream.of(StateSlot.values()).map(slot -> "state " + slot),
                        kinds(Change.class),
                        kinds(Command.class))
                .flatMap(part -> part)
                .distinct()
                .sorted()
                .toList();
        String name = "store-format-" + Segment.VERSION + ".txt";
        Files.write(Path.of("target", name), kinds);

        assertThat(Path.of("src/test/resources/releases", name))
                .as(
                        "The kinds of record have changed. If a release has written format %d, raise Segment.VERSION."
                                + " Then record them with broker-plugin/target/store-format-VERSION.txt",
                        Segment.VERSION)
                .hasSameTextualContentAs(Path.of("target", name));
    }
}
