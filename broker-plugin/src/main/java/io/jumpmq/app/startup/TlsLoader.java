package io.jumpmq.app.startup;

import io.jumpmq.config.Option;
import io.jumpmq.config.Settings;
import io.jumpmq.config.TlsTuning;
import io.jumpmq.transport.CipherSuites;
import io.jumpmq.transport.Tls;
import io.jumpmq.transport.TlsSettings;
import io.jumpmq.transport.TlsSettings.ClientCertificate;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Loads the TLS certificates and key of a listener, or of inter-node links, from the settings. */
public final class TlsLoader {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.server");

    private TlsLoader() {}

    /**
     * Reads the files.
     *
     * @param files the settings of the certificate chain, the key and the CAs; the first two must be set
     * @throws IllegalArgumentException naming the setting that cannot be used
     */
    public static Tls load(Settings settings, List<Option<String>> files, TlsTuning tuning, ClientCertificate clients) {
        try {
            return new TlsSettings(
                            Path.of(settings.get(files.get(0))),
                            Path.of(settings.get(files.get(1))),
                            settings.find(tuning.password()).orElse(""),
                            settings.find(files.get(2)).map(Path::of).orElse(null),
                            clients,
                            suites(settings, tuning),
                            settings.get(tuning.depth()),
                            settings.get(tuning.partialChain()))
                    .load();
        } catch (FileSystemException e) {
            String keys = files.stream()
                    .filter(file -> settings.find(file).map(Path::of).equals(Optional.of(Path.of(e.getFile()))))
                    .map(Option::key)
                    .collect(Collectors.joining(", "));
            throw new IllegalArgumentException(keys + " = " + e.getMessage(), e);
        }
    }

    private static CipherSuites suites(Settings settings, TlsTuning tuning) {
        try {
            return CipherSuites.of(
                    settings.list(tuning.versions()),
                    settings.list(tuning.ciphers()),
                    warning -> LOG.warn("{}: {}", tuning.prefix(), warning));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(tuning.prefix() + ": " + e.getMessage(), e);
        }
    }
}
