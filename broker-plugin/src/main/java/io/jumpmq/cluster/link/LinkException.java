package io.jumpmq.cluster.link;

/** The reason why a connection ends, which both of its ends log. */
final class LinkException extends Exception {
    private static final long serialVersionUID = 1;

    private final Refusal refusal;

    LinkException(Refusal refusal, String reason) {
        super(reason);
        this.refusal = refusal;
    }

    Refusal refusal() {
        return refusal;
    }

    String reason() {
        return String.valueOf(getMessage());
    }
}
