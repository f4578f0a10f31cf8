package io.jumpmq.transport;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Creates keys and certificates in a directory with the {@code openssl} command, as operators do. */
public record Openssl(Path directory) {
    private static final String NEW_KEY = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes";

    /** Runs {@code openssl} with space-separated arguments. */
    public void run(String arguments) throws Exception {
        List<String> command = new ArrayList<>(List.of("openssl"));
        command.addAll(List.of(arguments.split(" ", -1)));
        Process process = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
    }

    /** Writes NAME.crt and NAME.key. The certificate is valid for localhost, and can sign others. */
    public void selfSigned(String name) throws Exception {
        run(request(name));
    }

    /** As {@link #selfSigned}, but signed by another certificate. */
    public void signed(String name, String issuer) throws Exception {
        run(request(name) + " -CA " + issuer + ".crt -CAkey " + issuer + ".key");
    }

    private static String request(String name) {
        return "req -x509 " + NEW_KEY + " -subj /CN=" + name + " -addext subjectAltName=DNS:localhost -keyout " + name
                + ".key -out " + name + ".crt";
    }

    public Path file(String name) {
        return directory.resolve(name);
    }

    /** Concatenates files into a new one. */
    public Path concatenate(String target, String... sources) throws IOException {
        StringBuilder text = new StringBuilder();
        for (String source : sources) {
            text.append(Files.readString(file(source)));
        }
        return Files.writeString(file(target), text);
    }

    /** TLS that presents NAME.crt and trusts AUTHORITY.crt. */
    public Tls tls(String name, String authority) throws IOException {
        return Tls.load(file(name + ".crt"), file(name + ".key"), file(authority + ".crt"), false, false);
    }
}
