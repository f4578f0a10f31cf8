package io.jumpmq.management.api.rings.document;

/** Identifies a ring's destination. A queue and an exchange may have the same name. */
public record DestinationName(String destination, String destinationType) {
    public static DestinationName of(String name, boolean isExchange) {
        return new DestinationName(name, isExchange ? "exchange" : "queue");
    }

    public boolean isExchange() {
        return "exchange".equals(destinationType);
    }
}
