package io.jumpmq.management.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** JSON uses single quotes here. */
class JsonRecordsTest {
    record Name(String queueName) {
        public boolean isDefault() {
            return queueName.isEmpty();
        }
    }

    private record Document(
            long epoch,
            @JsonUnwrapped Name name,
            @Nullable Double pValue,
            Optional<List<String>> pins,
            List<Name> others,
            @Nullable Name next,
            Map<String, Long> countsByName) {}

    private static final Document FULL = new Document(
            1L << 40,
            new Name("a"),
            0.0001,
            Optional.of(List.of()),
            List.of(new Name("b")),
            new Name("c"),
            Map.of("aB", 2L));
    private static final Document SPARSE =
            new Document(0, new Name("a"), null, Optional.empty(), List.of(), null, Map.of());

    private static String write(Document document) {
        return Json.text(JsonRecords.write(document)).replace('"', '\'');
    }

    private static Document read(String json) {
        return JsonRecords.read(Json.node(json.replace('\'', '"')), Document.class);
    }

    @Test
    void fieldsHaveTheOrderOfTheComponentsAndTheirNamesInSnakeCase() {
        assertThat(write(FULL))
                .isEqualTo(
                        "{'epoch':1099511627776,'queue_name':'a','p_value':1.0E-4,'pins':[],'others':[{'queue_name':'b'}],"
                                + "'next':{'queue_name':'c'},'counts_by_name':{'aB':2}}");
    }

    @Test
    void nullIsWrittenAndAnEmptyOptionalIsLeftOut() {
        assertThat(write(SPARSE))
                .isEqualTo("{'epoch':0,'queue_name':'a','p_value':null,'others':[],'next':null,'counts_by_name':{}}");
    }

    @Test
    void aDocumentIsReadAsItWasWritten() {
        assertThat(read(write(FULL))).isEqualTo(FULL);
        assertThat(read(write(SPARSE))).isEqualTo(SPARSE);
    }

    @Test
    void anotherReleaseMayLackFieldsOrHaveFurtherOnes() {
        assertThat(read("{'queue_name':'a','counts_by_name':{},'of_a_later_release':[1]}"))
                .isEqualTo(SPARSE);
    }
}
