package io.jumpmq.text;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.management.http.Json;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JsonErrorsTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        // queues     | JSON has no comments
        {/* none */}  | JSON has no comments
        {} # none     | JSON has no comments
        {} {}         | more text follows the end of the document
        {"a": NaN}    | Non-standard token 'NaN'
        {"a": +1}     | plus signs
        {"a": [}      | line 1)
        {"a": 1       | line 1)
        """)
    void anErrorNamesTheMistakeAndNoParserFeature(String text, String reason) {
        assertThatThrownBy(() -> Json.object(text.getBytes(UTF_8)))
                .hasMessageEndingWith(reason)
                .hasMessageNotContaining("Feature");
    }
}
