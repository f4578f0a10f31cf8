package io.jumpmq.app;

import io.jumpmq.config.Settings;

/** Brokers in this process whose listeners come from configuration lines, on free ports of the loopback address. */
final class ConfiguredBroker {
    private ConfiguredBroker() {}

    /** Each argument is {@code key = value}. */
    static Settings settings(String... lines) {
        Settings.Builder settings = new Settings.Builder()
                .set("test", "listeners.tcp.default", "0")
                .set("test", "management.tcp.port", "none")
                .set("test", "prometheus.tcp.port", "none");
        for (String line : lines) {
            String[] keyAndValue = line.split(" = ", 2);
            settings.set("test", keyAndValue[0], keyAndValue[1]);
        }
        return settings.build();
    }

    static JumpMq.Builder builder(Settings settings) {
        JumpMq.Builder builder =
                JumpMq.builder().port(-1).threads(1).settings(settings).backends(LoginSettings.backends(settings));
        new ListenerSettings(settings, "127.0.0.1").wanted().forEach(builder::listen);
        return builder;
    }
}
