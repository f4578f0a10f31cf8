package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A script imports an export after each start. One of the ring's queues has been created again since the export. */
@Tag("slow")
class RepeatedImportTest extends BrokerScene {
    private static final String IF_CHANGED = "definitions?skip_if_unchanged=true";

    private String export;

    @BeforeEach
    void export() {
        declareRing("x", "").expect(201);
        for (String queue : new String[] {"a", "b", "c"}) {
            bind("x", queue, 10);
        }
        export = api.get("definitions").text();
    }

    private JsonNode createAQueueAgain() {
        api.delete("queues/%2F/a").expect(204);
        bind("x", "a", 10);
        return digest();
    }

    private JsonNode digest() {
        return get("rings/%2F/x").path("digest");
    }

    @Test
    void anImportRestoresTheRingAndNamesTheOption() {
        JsonNode exported = digest();
        api.post(IF_CHANGED, export).expect(204);
        assertThat(createAQueueAgain()).isNotEqualTo(exported);

        assertThat(api.post("definitions", export).expect(200).text())
                .contains("This import moves", "--skip-if-unchanged", "?skip_if_unchanged=true");

        assertThat(digest()).isEqualTo(exported);
    }

    @Test
    void theOptionSkipsTheFileUntilItChanges() throws IOException {
        String command =
                "ctl import_definitions --skip-if-unchanged " + Files.writeString(folder.resolve("file"), export);
        assertThat(run(command)).contains("Imported");
        JsonNode live = createAQueueAgain();
        restart();

        assertThat(run(command)).contains("Nothing was imported, because the file is unchanged");
        api.post(IF_CHANGED, export).expect(204);
        assertThat(digest()).isEqualTo(live);
        assertThat(api.get("definitions").text()).doesNotContain("hash_value");

        api.post(IF_CHANGED, export + " ").expect(200);
        assertThat(digest()).isNotEqualTo(live);
    }

    @Test
    void theSameFileIsNewToAnotherVirtualHost() {
        String file = json("{'queues':[{'name':'new'}]}");
        api.put("vhosts/other", "{}").expect(201);

        api.post("definitions/%2F?skip_if_unchanged=true", file).expect(204);
        api.post("definitions/other?skip_if_unchanged=true", file).expect(204);

        api.get("queues/other/new").expect(200);
    }

    @Test
    void anIncompleteImportIsNeverSkippedAndNeitherIsTheFileBeforeIt() {
        String stream = json("{'queues':[{'vhost':'/','name':'s','type':'stream'}]}");
        api.post(IF_CHANGED, export).expect(204);

        for (int i = 0; i < 2; i++) {
            assertThat(api.post(IF_CHANGED, stream).expect(200).text()).contains("streams are not supported");
        }

        assertThat(api.post(IF_CHANGED + "&report=true", export)
                        .json()
                        .path("unchanged")
                        .asBoolean(true))
                .isFalse();
    }
}
