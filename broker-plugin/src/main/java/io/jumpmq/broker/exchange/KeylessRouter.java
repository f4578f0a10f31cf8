package io.jumpmq.broker.exchange;

import io.jumpmq.plugin.Router;

/** A router whose result does not depend on the routing key, so it need not be asked for the keys of CC and BCC. */
public interface KeylessRouter extends Router {}
