package io.jumpmq.management.definitions;

/**
 * A file of {@code load_definitions}.
 *
 * @param name its path, or another name for messages if it has none
 */
@SuppressWarnings("ArrayRecordComponent") // Files are never compared.
public record DefinitionFile(String name, byte[] content) {}
