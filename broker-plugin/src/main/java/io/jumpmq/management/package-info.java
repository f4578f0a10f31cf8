/**
 * The management server: login, origin checks, the audit log and the web pages, in front of RabbitMQ's HTTP API.
 *
 * <p>Each subpackage may use only those after it: {@code review}, {@code metrics}, {@code definitions}, {@code api}, {@code stats},
 * {@code node}, {@code http}. Requests run on their own threads and change the catalog through
 * {@link io.jumpmq.broker.catalog.log.CatalogActor#administer}. {@link Audit} logs each request that could change
 * something.
 */
@NullMarked
package io.jumpmq.management;

import org.jspecify.annotations.NullMarked;
