package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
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
    void anImportWithTheSameWeightsMovesNoKey() {
        JsonNode exported = digest();
        JsonNode live = createAQueueAgain();
        assertThat(live).isNotEqualTo(exported);

        api.post("definitions", export).expect(204);

        assertThat(digest()).isEqualTo(live);
    }

    @Test
    void ringImportRestoresTheLayoutOfAnExport() throws IOException {
        JsonNode exported = digest();
        createAQueueAgain();
        String entry = ((ObjectNode) Api.json(export).at("/rings/0"))
                .remove(List.of("vhost", "exchange", "authors"))
                .toString();

        run("ring import x " + Files.writeString(folder.resolve("ring.json"), entry) + " --yes");

        assertThat(digest()).isEqualTo(exported);
    }

    @Test
    void theOptionSkipsTheFileUntilItChanges() throws IOException {
        String command =
                "ctl import_definitions --skip-if-unchanged " + Files.writeString(folder.resolve("file"), export);
        assertThat(run(command)).contains("Imported");
        run("ring set x a=3 --yes");
        JsonNode live = digest();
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
