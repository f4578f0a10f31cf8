package io.jumpmq.cli.common;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/**
 * The question before a command destroys messages. As in the web UI, it is asked again if the harm has grown meanwhile. A busy queue
 * grows all the time, so further questions follow only if the harm has doubled.
 *
 * @param preview finds out what the command would do now
 * @param harm measures a preview, usually in messages
 * @param description words the harm of a preview
 */
public record HarmQuestion<P>(
        Function<P, String> question, Supplier<P> preview, ToLongFunction<P> harm, Function<P, String> description) {

    /** The same for a question that does not depend on the preview. */
    public HarmQuestion(String question, Supplier<P> preview, ToLongFunction<P> harm, Function<P, String> description) {
        this(shown -> question, preview, harm, description);
    }

    /** The question for a preview that has the broker's fields {@code messages_dropped} and {@code losses}. */
    public static HarmQuestion<JsonNode> aboutLosses(String question, Supplier<JsonNode> preview) {
        return new HarmQuestion<>(
                question,
                preview,
                found -> found.path("messages_dropped").asLong()
                        + found.path("losses").size(),
                found ->
                        found.path("losses").valueStream().map(JsonNode::asText).collect(Collectors.joining(" ")));
    }

    /** Asks on the terminal, after the command has printed the first preview. */
    public boolean isConfirmed(Console console, P first) {
        P shown = first;
        for (int tolerated = 1; console.confirms(question.apply(shown)); tolerated = 2) {
            P now = preview.get();
            if (harm.applyAsLong(now) <= tolerated * harm.applyAsLong(shown)) {
                return true;
            }
            console.printError("The harm has grown since the last question. " + description.apply(now));
            shown = now;
        }
        return false;
    }
}
