package io.jumpmq.config;

import java.util.ArrayList;
import java.util.List;

/**
 * The listener settings of an HTTP server.
 *
 * @param host overrides an address that {@code port} contains
 * @param tlsPort the port of the TLS listener
 * @param tlsHost overrides an address that {@code tlsPort} contains
 */
public record HttpOptions(
        Option<Address> port, Option<String> host, Option<Address> tlsPort, Option<String> tlsHost, TlsOptions tls) {
    /**
     * Declares the options under a prefix, with RabbitMQ's key names.
     *
     * @param what describes the server, as the beginning of the help text
     */
    static HttpOptions under(String prefix, String what, int port, int tlsPort) {
        String plain = prefix + ".tcp";
        String secured = prefix + ".ssl";
        return new HttpOptions(
                new Option<>(plain + ".port", Kind.address(), new Address("", port), what + ". none disables it."),
                host(plain),
                new Option<>(
                        secured + ".port",
                        Kind.address(),
                        new Address("", tlsPort),
                        "The HTTPS listener, enabled if this or " + secured
                                + ".certfile is set. Plain HTTP is then disabled, unless " + plain
                                + ".port or .ip is also set."),
                host(secured),
                TlsOptions.under(secured));
    }

    private static Option<String> host(String prefix) {
        return new Option<>(
                prefix + ".ip",
                Kind.text("an address"),
                null,
                "The address that " + prefix + ".port binds to. Default: all interfaces.");
    }

    List<Option<?>> all() {
        List<Option<?>> all = new ArrayList<>(List.of(port, host, tlsPort, tlsHost));
        all.addAll(tls.all());
        return all;
    }
}
