package io.jumpmq.cli.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.IntNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CsvTest {
    private static Rows of(JsonNode cell) {
        return new Rows(List.of("name"), List.of(List.of(cell)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"=1+1", "+A1", "-2+3", "@SUM(A1)", " =A1", "\uFF1DA1"})
    void aFormulaBecomesTextInCsvOnly(String name) {
        assertThat(of(new TextNode(name)).csv(false)).isEqualTo("\"'" + name + "\"\n");
        assertThat(of(new TextNode(name)).tabbed(false)).isEqualTo(name + "\n");
    }

    @Test
    void numbersAndOrdinaryNamesStayAsTheyAre() {
        assertThat(of(new TextNode("a\\b")).csv(false)).isEqualTo("\"a\\b\"\n");
        assertThat(of(new IntNode(-1)).csv(false)).isEqualTo("\"-1\"\n");
        assertThat(of(new TextNode("-1.5")).csv(false)).isEqualTo("\"-1.5\"\n");
        assertThat(of(new TextNode("a=b")).csv(false)).isEqualTo("\"a=b\"\n");
        assertThat(of(new TextNode("\t=A1")).csv(false)).isEqualTo("\"\\t=A1\"\n");
    }
}
