package io.jumpmq.cli.ctl;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;

/** Parses the JSON arguments of verbs. */
final class JsonArgument {
    private static final ObjectMapper MAPPER = new ObjectMapper();

    private JsonArgument() {}

    static JsonNode object(String text) {
        JsonNode node = any(text);
        if (!node.isObject()) {
            throw CtlException.usage("the definition must be a JSON object, not " + text);
        }
        return node;
    }

    static JsonNode any(String text) {
        try {
            JsonNode node = MAPPER.readTree(text);
            if (!node.isMissingNode()) {
                return node;
            }
        } catch (JsonProcessingException e) {
            // The error is thrown below.
        }
        throw CtlException.usage("invalid JSON (a string needs its own double quotes): " + text);
    }
}
