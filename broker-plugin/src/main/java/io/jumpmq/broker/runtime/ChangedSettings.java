package io.jumpmq.broker.runtime;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import java.util.stream.Stream;

/** Finds the exchanges whose arguments or policies a change of the catalog may have changed. It runs on the catalog's loop. */
final class ChangedSettings {
    private ChangedSettings() {}

    /** The catalog must have applied the change. */
    static Stream<ExchangeRecord> exchanges(Change change, Catalog catalog) {
        if (change instanceof Change.ExchangeDeclared declared) {
            return Stream.ofNullable(catalog.vhost(declared.vhost()))
                    .map(vhost -> vhost.requireExchange(declared.name()));
        } else if (change instanceof Change.ExchangeRedeclared again) {
            return exchanges(again.declared(), catalog);
        } else if (change instanceof Change.PolicySet set) {
            return allOf(set.vhost(), catalog);
        }
        return change instanceof Change.PolicyDeleted deleted ? allOf(deleted.vhost(), catalog) : Stream.empty();
    }

    private static Stream<ExchangeRecord> allOf(String name, Catalog catalog) {
        VirtualHost vhost = catalog.vhost(name);
        return vhost == null ? Stream.empty() : vhost.exchangesInOrder().stream();
    }
}
