package io.jumpmq.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class SuggestionTest {
    private static final List<String> KNOWN = List.of("show", "set", "--format", "list_queues", "list_users");

    @Test
    void suggestsTheNearestWord() {
        assertThat(Suggestion.of("sohw", KNOWN)).isEqualTo("; did you mean 'show'?");
        assertThat(Suggestion.of("--fromat", KNOWN)).contains("'--format'");
        assertThat(Suggestion.of("list_quues", KNOWN)).contains("'list_queues'");
        assertThat(Suggestion.of("list_user", KNOWN)).contains("'list_users'");
    }

    @Test
    void suggestsNothingIfNoWordIsNear() {
        assertThat(Suggestion.of("delete", KNOWN)).isEmpty();
        assertThat(Suggestion.of("", KNOWN)).isEmpty();
        assertThat(Suggestion.of("x", List.of())).isEmpty();
    }
}
