/**
 * Decides log entries by the rules of earlier catalog versions.
 *
 * <p>The cluster's log stores commands, and each node decides them. A node that was behind when an old cluster stopped must decide
 * its last entries as the others did, and so must a node that joins and replays the log. No migration can replace these rules,
 * because a node cannot tell alone which entries are committed. <b>A change here must not change any result,</b> apart from the
 * text of a refusal.
 *
 * <p>{@link io.jumpmq.broker.catalog.CatalogFeature} lists the versions. {@link OldEntries} wraps the present decision of a command,
 * and is the place to start. Where an old rule only skips one step within a decision, that step asks
 * {@link io.jumpmq.broker.catalog.ClusterRecord#has} instead.
 */
@NullMarked
package io.jumpmq.broker.catalog.upgrade;

import org.jspecify.annotations.NullMarked;
