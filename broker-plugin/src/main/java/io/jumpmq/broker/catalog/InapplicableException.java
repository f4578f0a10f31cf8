package io.jumpmq.broker.catalog;

/**
 * A change cannot be applied to the catalog's current state. Either another software version wrote the change, or there
 * is a bug.
 */
public final class InapplicableException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private static final int SHOWN = 300;

    private final int index;

    InapplicableException(Change change, int index, RuntimeException reason) {
        super(shown(change) + " cannot be applied: " + reason.getMessage(), reason);
        this.index = index;
    }

    /** The change's index among those that were applied together. */
    public int index() {
        return index;
    }

    private static String shown(Change change) {
        String text = change.toString();
        return text.length() > SHOWN ? text.substring(0, SHOWN) + "…" : text;
    }
}
