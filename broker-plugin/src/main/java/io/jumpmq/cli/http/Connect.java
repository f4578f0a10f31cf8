package io.jumpmq.cli.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.text.Shell;
import io.jumpmq.text.TextFile;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URLDecoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The options for the broker's address and the credentials. Missing values come from the environment, then from {@code
 * ~/.jumpmqrc}. There is no password option, because any user could read it in the process list.
 */
public final class Connect {
    private static final String FILE = ".jumpmqrc";
    private static final String GUEST = "guest";

    @Option(
            names = "--uri",
            paramLabel = "URI",
            description = "The URL of the HTTP API. Default: JUMPMQ_URI, else http://localhost:15672.")
    private @Nullable String uri;

    @Mixin
    private final Credentials credentials;

    private boolean prefersLocalLogin;

    /** The options without {@code --uri}, for a command that gives that option a second meaning. */
    public static final class Credentials {
        @Option(
                names = "--username",
                paramLabel = "NAME",
                description = "The user to log in as. Default: JUMPMQ_USERNAME, else guest.")
        private @Nullable String username;

        @Option(
                names = "--password-file",
                paramLabel = "FILE",
                description =
                        "A file that contains the password. Default: the password in JUMPMQ_PASSWORD, else in ~/.jumpmqrc, else guest.")
        private @Nullable Path passwordFile;

        @Option(
                names = "--cacert",
                paramLabel = "FILE",
                description =
                        "A PEM file with the CA certificates to trust for HTTPS. Default: JUMPMQ_CACERT, else Java's trust store.")
        private @Nullable Path authorities;
    }

    public Connect() {
        this(null, new Credentials());
    }

    public Connect(@Nullable String uri, Credentials credentials) {
        this.uri = uri;
        this.credentials = credentials;
    }

    /** Uses the node's {@link LocalLogin} if there is one, unless an option or the URI has credentials. */
    public void preferLocalLogin() {
        prefersLocalLogin = true;
    }

    /** The options that were given, quoted for a shell, for another command to the same broker. They have no password. */
    public List<String> quotedOptions() {
        List<String> words = new ArrayList<>();
        addOption(words, "--uri", uri == null ? null : uri.replaceFirst("(?s)^(\\w+://)?.*@", "$1"));
        addOption(
                words,
                "--username",
                credentials.username == null && uri != null ? userOf(uri(uri)) : credentials.username);
        addOption(words, "--password-file", credentials.passwordFile);
        addOption(words, "--cacert", credentials.authorities);
        return words;
    }

    private static @Nullable String userOf(URI uri) {
        String info = uri.getRawUserInfo();
        return info == null ? null : URLDecoder.decode(info.split(":", 2)[0], UTF_8);
    }

    private static void addOption(List<String> words, String name, @Nullable Object value) {
        if (value != null) {
            words.addAll(List.of(name, Shell.quote(value.toString())));
        }
    }

    /**
     * Creates the client for these options.
     *
     * @throws IllegalArgumentException if they are invalid
     */
    public ManagementClient client() {
        return client(System.getenv(), Path.of(System.getProperty("user.home", "")));
    }

    ManagementClient client(Map<String, String> environment, Path home) {
        // Java's home directory comes from the user database; the shell's "~" is $HOME.
        Path ofShell = Path.of(environment.getOrDefault("HOME", home.toString()), FILE);
        Map<String, String> file = read(Files.isRegularFile(ofShell) ? ofShell : home.resolve(FILE));
        URI where = uri(first(uri, environment.get("JUMPMQ_URI"), file.get("uri"), "http://localhost:15672"));
        String[] user = where.getRawUserInfo() == null
                ? new String[0]
                : where.getRawUserInfo().split(":", 2);
        String name = first(
                credentials.username,
                userOf(where),
                environment.get("JUMPMQ_USERNAME"),
                first(file.get("username"), null, null, GUEST));
        String password = first(
                credentials.passwordFile == null ? null : password(credentials.passwordFile),
                user.length > 1 ? URLDecoder.decode(user[1], UTF_8) : null,
                environment.get("JUMPMQ_PASSWORD"),
                first(file.get("password"), null, null, GUEST));
        String trusted = first(
                credentials.authorities == null ? null : credentials.authorities.toString(),
                environment.get("JUMPMQ_CACERT"),
                file.get("cacert"),
                "");
        boolean isLocal = prefersLocalLogin
                && credentials.username == null
                && credentials.passwordFile == null
                && user.length == 0;
        boolean isNamed = uri != null || environment.containsKey("JUMPMQ_URI") || file.containsKey("uri");
        return new ManagementClient(
                withoutUser(where),
                name,
                password,
                trusted.isEmpty() || where.getScheme().equals("http") ? null : Trust.in(Path.of(trusted)),
                () -> isLocal ? LocalLoginFiles.of(environment).find(isNamed ? where : null) : Optional.empty());
    }

    private static String first(@Nullable String a, @Nullable String b, @Nullable String c, String otherwise) {
        return a != null ? a : b != null ? b : c != null ? c : otherwise;
    }

    private static URI uri(String text) {
        try {
            URI uri = new URI(text);
            if (uri.getHost() != null && ("http".equals(uri.getScheme()) || "https".equals(uri.getScheme()))) {
                return uri;
            }
        } catch (URISyntaxException e) {
            // The error below omits the text, which may contain a password.
        }
        throw new IllegalArgumentException("--uri must be an HTTP or HTTPS URL such as http://localhost:15672");
    }

    private static URI withoutUser(URI uri) {
        return URI.create(uri.getScheme() + "://" + uri.getHost() + (uri.getPort() < 0 ? "" : ":" + uri.getPort())
                + (uri.getRawPath() == null ? "" : uri.getRawPath()));
    }

    private static String password(Path file) {
        try {
            return TextFile.read(file).firstLine();
        } catch (IOException e) {
            throw new IllegalArgumentException("--password-file " + file + " cannot be read: " + TextFile.reason(e), e);
        }
    }

    /** Reads lines of {@code key = value}, with the keys uri, username, password and cacert. */
    private static Map<String, String> read(Path file) {
        Map<String, String> values = new LinkedHashMap<>();
        if (!Files.isRegularFile(file)) {
            return values;
        }
        requirePrivate(file);
        try {
            for (TextFile.Line line : TextFile.read(file).lines()) {
                if (line.text().indexOf('=') > 0 && !line.text().strip().startsWith("#")) {
                    String[] keyAndValue = line.strictText().split("=", 2);
                    values.put(key(file, line, keyAndValue[0].strip()), keyAndValue[1].strip());
                }
            }
        } catch (IOException e) {
            throw new IllegalArgumentException(file + " cannot be read: " + TextFile.reason(e), e);
        }
        return values;
    }

    private static String key(Path file, TextFile.Line line, String key) {
        if (!Set.of("uri", "username", "password", "cacert").contains(key)) {
            throw new IllegalArgumentException(file + " may set uri, username, password and cacert, but line "
                    + line.number() + " sets '" + TextFile.visible(key) + "'");
        }
        return key;
    }

    private static void requirePrivate(Path file) {
        try {
            Set<PosixFilePermission> permissions = Files.getPosixFilePermissions(file);
            if (permissions.contains(PosixFilePermission.GROUP_READ)
                    || permissions.contains(PosixFilePermission.OTHERS_READ)) {
                throw new IllegalArgumentException(file + " is readable by other users; run: chmod 600 " + file);
            }
        } catch (UnsupportedOperationException | IOException e) {
            // A file system without POSIX permissions has nothing to check.
        }
    }
}
