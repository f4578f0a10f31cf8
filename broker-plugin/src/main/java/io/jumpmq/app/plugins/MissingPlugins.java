package io.jumpmq.app.plugins;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.text.Amounts;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Warns at startup about exchanges whose type no plugin provides. */
public final class MissingPlugins {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.server");

    /** The most exchanges that one warning names. */
    private static final int SHOWN = 20;

    private MissingPlugins() {}

    public static void warn(Catalog catalog, @Nullable Path pluginsDirectory) {
        Map<String, List<ExchangeRecord>> waiting = catalog.vhosts().stream()
                .flatMap(vhost -> vhost.exchanges().stream())
                .filter(ExchangeRecord::waitsForType)
                .sorted(Comparator.comparing(ExchangeRecord::vhost).thenComparing(ExchangeRecord::name))
                .collect(Collectors.groupingBy(ExchangeRecord::type, TreeMap::new, Collectors.toList()));
        waiting.forEach((type, exchanges) -> LOG.warn(
                "No plugin provides the exchange type '{}', used by {}: {}{}. Such exchanges keep their bindings and"
                        + " state, but route nothing. Install the plugin in {} and restart, or delete them.",
                type,
                Amounts.counted(exchanges.size(), "exchange"),
                exchanges.stream().limit(SHOWN).map(ExchangeRecord::toString).collect(Collectors.joining(", ")),
                exchanges.size() > SHOWN ? ", …" : "",
                pluginsDirectory == null ? "the plugins directory" : pluginsDirectory.toAbsolutePath()));
    }
}
