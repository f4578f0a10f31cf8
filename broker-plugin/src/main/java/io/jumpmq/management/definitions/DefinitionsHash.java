package io.jumpmq.management.definitions;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.management.http.Json;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;

/**
 * The hash of the files of {@code load_definitions}, by which {@code definitions.skip_if_unchanged} recognises them. As
 * in RabbitMQ, it is stored as a global parameter, so it holds for all nodes of a cluster.
 */
record DefinitionsHash(String hex) {
    /** The global parameter. Exports and imports leave it out, because it describes this cluster's last start. */
    static final String PARAMETER = "imported_definition_hash_value";

    static final String HOW_TO_IMPORT_AGAIN = "To import unchanged files at the next start, run"
            + " \"jumpmq ctl clear_global_parameter " + PARAMETER + "\".";

    static DefinitionsHash of(List<byte[]> files) {
        MessageDigest all = sha256();
        files.forEach(file -> all.update(sha256().digest(file)));
        return new DefinitionsHash(HexFormat.of().formatHex(all.digest()));
    }

    private static MessageDigest sha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java platform has SHA-256", e);
        }
    }

    boolean isStoredIn(Catalog catalog) {
        return Json.text(hex).equals(catalog.globalParameters().get(PARAMETER));
    }

    Command store() {
        return new Command.SetGlobalParameter(PARAMETER, Json.text(hex));
    }
}
