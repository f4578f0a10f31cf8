package io.jumpmq.broker.exchange;

/**
 * A queue or an exchange that a binding leads to. Compared by identity.
 *
 * @deprecated use {@link io.jumpmq.plugin.Destination}
 */
@Deprecated
public interface Destination {}
