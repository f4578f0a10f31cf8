package io.jumpmq.cli.http;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Locates the files in which nodes write their {@link LocalLogin}, for commands to read. Each management listener has a
 * file that is named after its address, so a command never reaches the wrong node.
 *
 * @param exclusive whether the directory belongs to a single node. A command without a URI then uses that node,
 *     whatever its address
 */
public record LocalLoginFiles(Path directory, boolean exclusive) {
    /** The environment variable that names a single node's directory. */
    public static final String VARIABLE = "JUMPMQ_RUNTIME_DIR";

    private static final Path OF_DEBIAN_SERVICE = Path.of("/run/jumpmq");
    private static final String DEFAULT = "default";
    private static final String ANY_HOST = "any";

    /** The directory that the environment selects. */
    public static LocalLoginFiles of(Map<String, String> environment) {
        String named = environment.getOrDefault(VARIABLE, "");
        String home = environment.getOrDefault("HOME", System.getProperty("user.home", ""));
        return named.isEmpty()
                ? new LocalLoginFiles(Path.of(home, ".jumpmq"), false)
                : new LocalLoginFiles(Path.of(named), true);
    }

    /** The files that a node writes for one of its management listeners. */
    public List<Path> files(String scheme, InetSocketAddress address) {
        Path file = directory.resolve(name(scheme, host(address.getAddress()), address.getPort()));
        return exclusive ? List.of(file, directory.resolve(DEFAULT)) : List.of(file);
    }

    /**
     * The login of the node at a URI, which may omit the path prefix.
     *
     * @param uri null for the default node
     */
    Optional<LocalLogin> find(@Nullable URI uri) {
        if (uri == null) {
            return read(Stream.of(
                            names("http", LocalLogin.HOST, 15672),
                            Stream.of(DEFAULT),
                            names("https", LocalLogin.HOST, 15671))
                    .flatMap(names -> names));
        } else if (uri.getScheme().equals("https")) {
            return Optional.empty(); // The local login uses plain HTTP, but the caller asked for verified TLS.
        }
        String path = uri.getRawPath().replaceFirst("/$", "");
        return read(names("http", uri.getHost(), uri.getPort() < 0 ? 80 : uri.getPort()))
                .filter(login -> path.isEmpty() || path.equals(login.prefix()));
    }

    private Optional<LocalLogin> read(Stream<String> names) {
        List<Path> directories = exclusive ? List.of(directory) : List.of(directory, OF_DEBIAN_SERVICE);
        return names.flatMap(name -> directories.stream().map(each -> each.resolve(name)))
                .flatMap(file -> LocalLogin.read(file).stream())
                .findFirst();
    }

    /** The file names of the listeners that would accept a connection to this address. None for another machine. */
    private static Stream<String> names(String scheme, String host, int port) {
        try {
            InetAddress address = InetAddress.getByName(host);
            boolean isLocal = address.isLoopbackAddress()
                    || address.isAnyLocalAddress()
                    || NetworkInterface.getByInetAddress(address) != null;
            return isLocal ? Stream.of(host(address), ANY_HOST).map(each -> name(scheme, each, port)) : Stream.empty();
        } catch (IOException e) {
            return Stream.empty(); // The request itself will report the unknown host.
        }
    }

    private static String host(InetAddress address) {
        return address.isAnyLocalAddress() ? ANY_HOST : address.getHostAddress().replace(':', '_');
    }

    private static String name(String scheme, String host, int port) {
        return scheme + "-" + host + "-" + port;
    }
}
