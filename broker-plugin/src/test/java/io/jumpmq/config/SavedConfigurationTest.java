package io.jumpmq.config;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.text.Saved;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Configuration files as editors save them, and as they were written for RabbitMQ. */
class SavedConfigurationTest {
    @TempDir
    Path folder;

    private Settings read(byte[] content) throws IOException {
        return new Settings.Builder()
                .file(Files.write(folder.resolve("rabbitmq.conf"), content))
                .buildLeniently();
    }

    private Settings read(String text) throws IOException {
        return read(Saved.PLAIN.bytes(text.replace(";", "\n")));
    }

    @ParameterizedTest
    @EnumSource
    void configurationAndPasswordFilesAreReadInEveryEncoding(Saved saved) throws IOException {
        saved.write(Files.createDirectory(folder.resolve("conf.d")).resolve("more.conf"), "heartbeat = 7\n");
        Path password = saved.write(folder.resolve("password"), "secrét\n");
        Settings settings = new Settings.Builder(Map.of("RABBITMQ_DEFAULT_PASS_FILE", password.toString()))
                .file(saved.write(folder.resolve("main.conf"), "# broker\ndefault_user = zoë\t# admin\n"))
                .environment()
                .build();
        assertThat(settings.get(Options.DEFAULT_USER)).isEqualTo("zoë");
        assertThat(settings.get(Options.DEFAULT_PASSWORD)).isEqualTo("secrét");
        assertThat(settings.get(Options.HEARTBEAT)).isEqualTo(7);
        assertThat(settings.warnings()).isEmpty();
    }

    @Test
    void invalidUtf8MattersOnlyOutsideComments() throws IOException {
        assertThat(read("# Grüße\nheartbeat = 5 # fünf\ncluster_name = süd\n".getBytes(ISO_8859_1))
                        .errors())
                .singleElement()
                .asString()
                .endsWith("conf:3: this line is not UTF-8: save the file as UTF-8");
    }

    @Test
    void invalidUtf8InErlangsFormatMattersOnlyOutsideComments() throws IOException {
        Files.writeString(
                folder.resolve("advanced.config"), "% Grüße\n[{rabbit, [\n{cluster_name, \"süd\"}]}].", ISO_8859_1);
        assertThat(read("").errors())
                .singleElement()
                .asString()
                .endsWith("advanced.config: line 3: a value is not UTF-8: save the file as UTF-8");
    }

    @Test
    void aNoBreakSpaceIsTrimmedFromAKeyAndReportedInAValue() throws IOException {
        Settings settings = read("\u00A0;heartbeat\u00A0= 5;default_pass =\u00A0hunter2;frame_max = 5000\u00A0");
        assertThat(settings.get(Options.HEARTBEAT)).isEqualTo(5);
        assertThat(settings.get(Options.DEFAULT_PASSWORD)).isEqualTo("\u00A0hunter2");
        assertThat(settings.warnings().get(0))
                .contains("conf:3: the value of default_pass contains U+00A0 (no-break space)")
                .doesNotContain("hunter2");
        assertThat(settings.errors()).singleElement().asString().contains("frame_max = 5000<U+00A0>");
    }

    @Test
    void doubleQuotesStayInAValueWithAWarning() throws IOException {
        Settings settings = read("cluster_name = \"north\"");
        assertThat(settings.get(Options.CLUSTER_NAME)).isEqualTo("\"north\"");
        assertThat(settings.warnings()).singleElement().asString().contains("cluster_name is in double quotes");
    }

    @Test
    void aMalformedLineDoesNotShowItsPassword() throws IOException {
        assertThat(read("default_pass: hunter2").errors())
                .singleElement()
                .asString()
                .doesNotContain("hunter2");
    }

    @Test
    void aFileInErlangSyntaxGetsOneErrorThatNamesTheSyntax() throws IOException {
        assertThat(read("%% classic;[;  {rabbit, [{tcp_listeners, [5672]}]};].").errors())
                .singleElement()
                .asString()
                .contains("Erlang's term format", "key = value");
    }

    @ParameterizedTest
    @CsvSource({
        "consumer_timeout, 31622400000, 31622400000",
        "consumer_timeout, 99999999999999999999, 315360000000",
        "handshake_timeout, 3600000, 3600000",
        "tcp_listen_options.send_timeout, 4294967295, 2147483647",
        "connection_max, 4294967295, 1000000",
        "management.cors.max_age, 31536000, 86400"
    })
    void aVeryLargeLimitIsAcceptedOrCappedWithAWarning(String key, String given, String applied) throws IOException {
        Settings settings = read(key + " = " + given);
        assertThat(settings.errors()).isEmpty();
        assertThat(settings.described()).containsEntry(key, applied);
        assertThat(settings.warnings()).hasSize(given.equals(applied) ? 0 : 1);
    }

    @Test
    void theOlderNamesOfTheHttpListenersTakeEffect() throws IOException {
        String listener = "management.listener.ip = 127.0.0.1;management.listener.port = 8080;";
        Settings plain = read(listener + "prometheus.tcp.listener = none");
        assertThat(plain.warnings()).isEmpty();
        assertThat(plain.described())
                .containsEntry("management.tcp.ip", "127.0.0.1")
                .containsEntry("management.tcp.port", "8080")
                .containsEntry("prometheus.tcp.port", "none");
        assertThat(read("management.tcp.port = 9;" + listener).described()).containsEntry("management.tcp.port", "9");

        Settings secured = read(listener + "management.listener.ssl = true;management.listener.ssl_opts.certfile = c;"
                + "management.listener.ssl_opts.verify = verify_peer");
        assertThat(secured.described())
                .containsEntry("management.ssl.ip", "127.0.0.1")
                .containsEntry("management.ssl.port", "8080")
                .containsEntry("management.ssl.certfile", "c")
                .containsEntry("management.ssl.verify", "verify_peer");
        assertThat(secured.isSet(Options.MANAGEMENT.port())).isFalse();
    }
}
