/**
 * Export and import of definitions in RabbitMQ's JSON format, with the rings.
 *
 * <p>{@link DefinitionImport} reads a definitions file into an {@link ImportPlan}, whose commands run as one.
 * {@link RingImport} applies the file's bindings to its rings.
 */
@NullMarked
package io.jumpmq.management.definitions;

import org.jspecify.annotations.NullMarked;
