package io.jumpmq.management.definitions;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.management.http.Fields;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.text.Amounts;
import io.jumpmq.text.Suggestion;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The sections of a definitions file, in the order in which an import reads them. {@link ImportCommands} decides in
 * which order their commands run.
 */
enum DefinitionSection {
    VHOSTS("virtual host", "name", "", "description tags metadata default_queue_type"),
    USERS("user", "name", "", "password password_hash hashing_algorithm tags limits"),
    PERMISSIONS("permission", "user", "vhost configure write read", ""),
    TOPIC_PERMISSIONS("topic permission", "user", "vhost exchange write read", ""),
    GLOBAL_PARAMETERS("global parameter", "name", "", "value"),
    PARAMETERS("parameter", "name", "component", "value"),
    POLICIES("policy", "name", "pattern definition", "apply-to priority"),
    QUEUES(
            "queue",
            "name",
            "",
            "type durable auto_delete arguments encoded_arguments earlier_arguments member_weights tenant_overrides"),
    EXCHANGES("exchange", "name", "type", "durable auto_delete internal arguments encoded_arguments"),
    BINDINGS("binding", "destination", "source", "destination_type routing_key arguments encoded_arguments"),
    RINGS("ring", "exchange", "", "");

    private final String noun;
    private final String naming;
    private final String required;
    private final String optional;

    /**
     * Describes a section.
     *
     * @param naming the field that names an element
     * @param required its other required fields, separated by spaces
     * @param optional its fields that have a default, separated by spaces
     */
    DefinitionSection(String noun, String naming, String required, String optional) {
        this.noun = noun;
        this.naming = naming;
        this.required = naming + " " + required;
        this.optional = optional;
    }

    private static List<String> words(String text) {
        return Stream.of(text.split(" ", -1)).filter(word -> !word.isEmpty()).toList();
    }

    /** The section's name in a file. */
    String key() {
        return name().toLowerCase(Locale.ROOT);
    }

    /**
     * Whether the section's elements belong to a virtual host, and so are included in an import into one virtual host.
     */
    boolean isInVhost() {
        return compareTo(PARAMETERS) >= 0;
    }

    /** Whether an element replaces an existing object's definition. A queue or an exchange stays as it was declared. */
    boolean overwrites() {
        return this != QUEUES && this != EXCHANGES;
    }

    /** A number of elements in words, such as "1 queue" or "2 policies". */
    String counted(long count) {
        return count + " " + Amounts.plural(count, noun);
    }

    String nameOf(JsonNode element) {
        return element.path(naming).asText();
    }

    /** Describes an element for messages, without its virtual host. */
    String describe(JsonNode element) {
        String name = "'" + nameOf(element) + "'";
        return switch (this) {
            case PERMISSIONS, TOPIC_PERMISSIONS -> noun + " of user " + name;
            case PARAMETERS -> element.path("component").asText() + " parameter " + name;
            case BINDINGS ->
                "binding from exchange '" + element.path("source").asText() + "' to "
                        + element.path("destination_type").asText("queue") + " " + name + " with key '"
                        + element.path("routing_key").asText() + "'";
            default -> noun + " " + name;
        };
    }

    /**
     * Refuses an element that lacks a field.
     *
     * @throws HttpError naming the field
     */
    void requireFields(Fields element) {
        for (String field : words(required)) {
            if (!element.has(field)) {
                throw missing(field);
            }
        }
    }

    HttpError missing(String field) {
        return HttpError.badRequest((this == EXCHANGES ? "an " : "a ") + noun + " needs "
                + (field.equals("name") ? "a name" : "the field \"" + field + "\""));
    }

    /**
     * If {@code field} looks like a misspelling of an optional field that the element lacks, returns that optional
     * field. Other unknown fields are no mistake: exports have many.
     */
    Optional<String> meantBy(String field, JsonNode element) {
        if (field.equals("vhost") || words(required + " " + optional).contains(field)) {
            return Optional.empty();
        }
        return words(optional).stream()
                .filter(known -> !element.has(known) && isSpeltLike(field, known))
                .findFirst();
    }

    /** Whether two names differ only by a typing mistake, an abbreviation, case, separators or a plural s. */
    static boolean isSpeltLike(String given, String known) {
        String stem = stem(given);
        return Suggestion.isNear(stem, stem(known))
                || (stem.length() >= 3 && stem(known).startsWith(stem));
    }

    private static String stem(String name) {
        return name.toLowerCase(Locale.ROOT).replaceAll("[^a-z]|s$", "");
    }
}
