package io.jumpmq.management.definitions;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.broker.catalog.Shovel;
import io.jumpmq.broker.catalog.ShovelBuffer;
import io.jumpmq.management.api.parameters.RuntimeParameters;
import io.jumpmq.management.api.parameters.ShovelParameters;
import io.jumpmq.management.http.Fields;
import io.jumpmq.management.http.HttpError;
import java.util.HashSet;
import java.util.Set;

/**
 * Recognizes the {@linkplain ShovelBuffer buffers} of shovels in an export of release 0.3.0. An import leaves them out:
 * a shovel declares its own, and without its shovel a buffer would grow without end.
 */
final class ExportedBuffers {
    static final ExportedBuffers NONE = new ExportedBuffers(false);

    private final boolean mayExist;

    /** The names of the buffers of the file's shovels. */
    private final Set<String> owned = new HashSet<>();

    /** The queues that the file's shovels name as their source. They are ordinary queues, whatever their names are. */
    private final Set<String> sources = new HashSet<>();

    private ExportedBuffers(boolean mayExist) {
        this.mayExist = mayExist;
    }

    /** Reads the shovels of a document that JumpMQ has exported. */
    static ExportedBuffers in(Fields document) {
        ExportedBuffers buffers = new ExportedBuffers(true);
        for (JsonNode parameter : document.node().path(DefinitionSection.PARAMETERS.key())) {
            if (parameter.path("component").asText().equals(RuntimeParameters.SHOVEL)) {
                buffers.add(parameter);
            }
        }
        return buffers;
    }

    private void add(JsonNode parameter) {
        sources.add(parameter.path("value").path("src-queue").asText());
        try {
            owned.add(new Shovel(
                            parameter.path("vhost").asText(),
                            parameter.path("name").asText(),
                            "",
                            ShovelParameters.value(new Fields(parameter)))
                    .bufferName());
        } catch (HttpError e) {
            // The import skips this shovel, and reports why.
        }
    }

    boolean contains(String queue) {
        return mayExist && ShovelBuffer.isName(queue) && !sources.contains(queue);
    }

    /** Whether the file has the shovel of this buffer. */
    boolean hasShovel(String buffer) {
        return owned.contains(buffer);
    }
}
