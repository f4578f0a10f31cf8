package io.jumpmq.broker.catalog;

import io.jumpmq.broker.exchange.BindingRecord;

/** A binding with its source exchange, since two exchanges may have equal bindings. */
record SourcedBinding(ExchangeRecord source, BindingRecord binding) implements Comparable<SourcedBinding> {
    /** See {@link BindingRecord#compareTo}. */
    @Override
    public int compareTo(SourcedBinding other) {
        return binding.compareTo(other.binding);
    }
}
