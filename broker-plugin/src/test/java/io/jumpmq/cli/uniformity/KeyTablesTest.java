package io.jumpmq.cli.uniformity;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.cli.CommandLineRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Key files as databases, spreadsheets and shell tools export them. In the samples, {@code ~} ends a line. */
@Tag("slow")
class KeyTablesTest {
    private static CommandLineRun run(String file, String options) {
        return CommandLineRun.withInput(
                file.replace('~', '\n').getBytes(UTF_8),
                ("uniformity --keys - --buckets 2 " + options).strip().split(" "));
    }

    private static CommandLineRun byMessage(String file, String options) {
        return run(file, "--by-message --format json " + options);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '!', quoteCharacter = '`', textBlock = """
            key,count~a b,90~süd,10                                 ! ``
            "key";"COUNT(*)"~"a b";"90"~"süd";"10"                  ! ``
            `messages\tcustomer~90\ta b~10\tsüd`                    ! ``
            `     90 a b~     10 süd`                               ! ``
            Export,,~,,~key,count,~a b,90.0,~,,~süd, 10,~Total,100, ! ``
            `count,key~90, "a b" ~10, "süd"`                        ! ``
            key,count~a b,5E1~süd,10~a b,40~idle,0                   ! ``
            a b,90~süd,10                                           ! --count-column 2
            a b 90~süd 10                                           ! --count-column 2
            id,Kunde,Anzahl~1,a b,90~2,süd,10                       ! --column kunde --count-column Anzahl
            key,count,note~a b,90,"x~""y"", z"~süd,10,~idle,0,      ! ``
            `tenant  count(*)~------  --------~a b     90      ~süd     10      ` ! ``
            `n   tenant~90  a b   ~10  süd   `                      ! ``
            `key  count  region~a b     90  eu~süd     10  us`      ! ``
            `key  count~a b  50   ~süd  10   ~a b  40   `           ! ``
            `a b  90 ~süd  10 `                                     ! --count-column 2
            ` key | count ~-----+-------~ a b |    90~ süd |    10~(2 rows)` ! ``
            `+-----+---+~| key | n |~+-----+---+~| a b | 90 |~| süd | 10 |~+-----+---+~2 rows in set (0.01 sec)` ! ``
            `┌─────┬────┐~│ key │ n  │~├─────┼────┤~│ a b │ 90 │~│ süd │ 10 │~└─────┴────┘` ! ``
            """)
    void aTableOfCountsGivesTheSameResultAsAListOfItsMessages(String table, String options) {
        CommandLineRun run = byMessage(table, options);

        assertThat(run.out())
                .as(run.err())
                .isEqualTo(byMessage("a b~".repeat(90) + "süd~".repeat(10), "").out());
        assertThat(run.err()).contains("reading a table", "--plain");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '!', quoteCharacter = '`', textBlock = """
            ` customer ~----------~`            ! ` a, b~`      ! `(9 rows)~`
            `customer~--------~`                ! `a, b    ~`   ! ``
            `+----------+~| customer |~+----------+~` ! `| a, b     |~` ! `+----------+~9 rows in set (0.01 sec)`
            `┌──────────┐~│ customer │~├──────────┤~` ! `│ a, b     │~` ! `└──────────┘`
            """)
    void oneColumnOfADatabaseClientGivesItsKeysWithoutPadding(String top, String row, String bottom) {
        CommandLineRun run = byMessage(top + row.repeat(9) + bottom, "");

        assertThat(run.out())
                .as(run.err())
                .isEqualTo(byMessage("a, b~".repeat(9), "--plain").out());
        assertThat(run.err()).contains("reading a table");
    }

    @Test
    void quotesAreRemovedFromOneColumn() {
        assertThat(byMessage("customer~" + "\"a\"~".repeat(9), "").out())
                .isEqualTo(byMessage("a~".repeat(9), "").out());
        assertThat(byMessage("\"customer\"~" + "\"a,\"\"b\"~".repeat(9), "--header")
                        .out())
                .isEqualTo(byMessage("a,\"b~".repeat(9), "--plain").out());
        assertThat(byMessage("\"a\"~".repeat(9), "").out())
                .isEqualTo(byMessage("a~".repeat(9), "").out());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '!', quoteCharacter = '`', textBlock = """
            a,90~b,10                    ! --count-column N
            90 a~10 b                    ! --count-column N
            `a    90   ~b    10   `      ! --count-column N
            ` 7    90~12    10`          ! --count-column N
            `key  count~a    1 000~b    1`! line 2 has the count '1 000'
            A,B~x,y~a,9~b,1~c,1          ! --count-column N
            customer,orders~a,90~b,10    ! --count-column with one of 1 ('customer'), 2 ('orders')
            id,customer,count~1,a,9~2,b,1! --column with one of
            key,count~a,1.000~b,1        ! line 2 has the count '1.000'
            ` a~ b`                      ! every line begins with a space
            key,count~a,1~b,-1           ! line 3 has the count '-1'
            key,count~a,1~b,c,1~d,1      ! line 3 has 3 columns instead of 2
            key,count~a,1~c,1~"b" c,1    ! line 4 has text after a closing quote
            key,count~a,1~c,1~"b,1       ! line 4 opens a quote
            """)
    void anAmbiguousOrDamagedTableStopsTheCheck(String table, String message) {
        CommandLineRun run = byMessage(table, "");

        assertThat(run.code()).isEqualTo(2);
        assertThat(run.err()).contains(message);
    }

    @ParameterizedTest
    @ValueSource(strings = {"eu,1~eu,2~eu,2", "key,1~key,2~key,3", "Doe, Jo~Roe, Al", "key~a~b", "a~\"b,c\"~d"})
    void aKeyListThatResemblesATableIsReadAsAListWithAHintAboutThePlainOption(String list) {
        assertThat(byMessage(list, "").out())
                .isNotEmpty()
                .isEqualTo(byMessage(list, "--plain").out());
        assertThat(byMessage(list, "").err()).contains("--plain");
        assertThat(byMessage(list, "--plain").err()).doesNotContain("--plain");
    }

    @Test
    void keysWithSpacesAreNotMistakenForATable() {
        assertThat(byMessage("order 1~order 2~order 3", "").err()).doesNotContain("--plain");
    }

    @Test
    void evenlySpreadKeysWithUnevenMessageCountsPassWithAWarningInEachReport(@TempDir Path folder) throws IOException {
        String table = IntStream.range(0, 2_000)
                .mapToObj(i -> "key-" + i + ",1~")
                .collect(Collectors.joining("", "key,count~", "hot,9000000000"));
        Path junit = folder.resolve("report.xml");
        Path svg = folder.resolve("report.svg");

        CommandLineRun run = run(table, "--junit " + junit + " --svg " + svg);

        assertThat(run.code()).isZero();
        assertThat(run.out()).contains("2,001 distinct", "verdict       uniform", "WARNING       the load is uneven");
        assertThat(Files.readString(junit)).contains("<skipped message=\"the load is uneven");
        assertThat(Files.readString(svg)).contains("uneven load; uniform");
        assertThat(run(table, "--by-message --max-load 1.25").code()).isOne();
    }
}
