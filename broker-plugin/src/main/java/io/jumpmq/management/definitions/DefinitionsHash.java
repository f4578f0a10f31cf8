package io.jumpmq.management.definitions;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.management.http.Json;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The hash by which an import recognises the files that it has last imported. As in RabbitMQ, it is stored as a global
 * parameter, so it holds for all nodes of a cluster. Starts and users' imports have a parameter each, so that neither
 * makes the other import its files again.
 */
record DefinitionsHash(String parameter, String hex) {
    private static final String OF_START = "imported_definition_hash_value";
    private static final String OF_REQUEST = "posted_definition_hash_value";

    static final String HOW_TO_IMPORT_AGAIN = "To import unchanged files at the next start, run"
            + " \"jumpmq ctl clear_global_parameter " + OF_START + "\".";

    /** Whether a global parameter holds such a hash. Exports and imports leave it out, because it describes one cluster. */
    static boolean isParameter(String name) {
        return name.equals(OF_START) || name.equals(OF_REQUEST);
    }

    static DefinitionsHash ofStart(List<DefinitionFile> files) {
        return of(OF_START, files.stream().map(DefinitionFile::content).toList());
    }

    /** @param into the virtual host that receives all elements; null for the whole broker */
    static DefinitionsHash ofRequest(byte[] body, @Nullable String into) {
        return of(OF_REQUEST, into == null ? List.of(body) : List.of(body, into.getBytes(UTF_8)));
    }

    private static DefinitionsHash of(String parameter, List<byte[]> parts) {
        MessageDigest all = sha256();
        parts.forEach(part -> all.update(sha256().digest(part)));
        return new DefinitionsHash(parameter, HexFormat.of().formatHex(all.digest()));
    }

    private static MessageDigest sha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java platform has SHA-256", e);
        }
    }

    /** The value for the same parameter that no file has. */
    DefinitionsHash ofNoFile() {
        return new DefinitionsHash(parameter, "");
    }

    boolean isStoredIn(Catalog catalog) {
        return Json.text(hex).equals(catalog.globalParameters().get(parameter));
    }

    Command store() {
        return new Command.SetGlobalParameter(parameter, Json.text(hex));
    }
}
