package io.jumpmq.config;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** RabbitMQ's alternative keys for the HTTP listeners. Each sets its usual counterpart, unless that is set too. */
final class ListenerAliases {
    private static final Option<Address> PORT = new Option<>(
            "management.listener.port",
            Kind.address(),
            null,
            "Older name of management.tcp.port, or of management.ssl.port with management.listener.ssl = true.");

    private static final Option<String> HOST = new Option<>(
            "management.listener.ip",
            Kind.text("an address"),
            null,
            "Older name of management.tcp.ip, or of management.ssl.ip with management.listener.ssl = true.");

    private static final Option<Boolean> SECURED = new Option<>(
            "management.listener.ssl",
            Kind.truth(),
            false,
            "Whether management.listener.port (15672 unless set) uses TLS. management.listener.ssl_opts is then the older"
                    + " name of management.ssl.");

    static final TlsOptions TLS = TlsOptions.under("management.listener.ssl_opts");

    private static final Option<String> NO_METRICS = new Option<>(
            "prometheus.tcp.listener",
            Kind.choice("none"),
            null,
            "Set to none to disable the plain HTTP metrics listener, like prometheus.tcp.port = none.");

    private ListenerAliases() {}

    static List<Option<?>> all() {
        List<Option<?>> all = new ArrayList<>(List.of(PORT, HOST, SECURED));
        all.addAll(TLS.all());
        all.add(NO_METRICS);
        return all;
    }

    /**
     * The values that the aliases imply, by the option that each alias stands for. The inner maps are keyed by {@link
     * Option#member}.
     */
    static Map<Option<?>, Map<String, ?>> resolve(Settings settings) {
        Map<Option<?>, Map<String, ?>> implied = new LinkedHashMap<>();
        HttpOptions management = Options.MANAGEMENT;
        if (settings.get(SECURED)) {
            implied.put(management.tlsPort(), Map.of("", settings.find(PORT).orElse(new Address("", 15_672))));
            implied.put(management.tlsHost(), settings.members(HOST));
            for (int i = 0; i < TLS.all().size(); i++) {
                implied.put(
                        management.tls().all().get(i),
                        settings.members(TLS.all().get(i)));
            }
        } else {
            implied.put(management.port(), settings.members(PORT));
            implied.put(management.host(), settings.members(HOST));
        }
        if (settings.isSet(NO_METRICS)) {
            implied.put(Options.PROMETHEUS.port(), Map.of("", Address.NONE));
        }
        implied.values().removeIf(Map::isEmpty);
        return implied;
    }
}
