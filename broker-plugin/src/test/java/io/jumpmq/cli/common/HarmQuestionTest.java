package io.jumpmq.cli.common;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.Iterator;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HarmQuestionTest {

    /** Like a terminal, it gives a reader one line at a time. Each answer has one letter. */
    private static InputStream terminal(String answers) {
        return new ByteArrayInputStream(answers.replaceAll("[yn]", "$0\n").getBytes(UTF_8)) {
            @Override
            public synchronized int read(byte[] into, int offset, int length) {
                return super.read(into, offset, Math.min(length, 2));
            }

            @Override
            public synchronized int available() {
                return 0;
            }
        };
    }

    @ParameterizedTest
    @CsvSource({
        "10 10,       y,   true,  1",
        "10 3,        y,   true,  1",
        "10,          n,   false, 1",
        "10 11,       yn,  false, 2",
        "10 11 22,    yy,  true,  2",
        "10 11 23 24, yyy, true,  3"
    })
    void asksAgainAfterAnyGrowthAndThenOnlyIfTheHarmHasDoubled(
            String harms, String answers, boolean isConfirmed, int questions) {
        Iterator<Long> previews = Stream.of(harms.split(" ")).map(Long::valueOf).iterator();
        StringWriter err = new StringWriter();
        Console console =
                new Console(terminal(answers), OutputStream.nullOutputStream(), new PrintWriter(err), false, true);
        HarmQuestion<Long> question = new HarmQuestion<>("Go?", previews::next, harm -> harm, String::valueOf);

        assertThat(question.isConfirmed(console, previews.next())).isEqualTo(isConfirmed);
        assertThat(err.toString().chars().filter(letter -> letter == '?')).hasSize(questions);
    }
}
