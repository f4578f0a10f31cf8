package io.jumpmq.cli.http;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import java.util.Optional;
import java.util.regex.Pattern;

/** The product and the version that a broker reports. The command line needs JumpMQ 1.1.0 or later, or another product. */
public record BrokerRelease(String product, String version) {
    private static final int UPGRADE_REQUIRED = 426;
    private static final Pattern TOO_OLD = Pattern.compile("(0|1\\.0)\\..*");

    /** Reads the release from a document of the API; empty if the document does not name a product. */
    static Optional<BrokerRelease> in(JsonNode document) {
        return Optional.ofNullable(document.path("product_name").textValue())
                .map(product -> new BrokerRelease(
                        product, document.path("product_version").asText()));
    }

    public boolean isJumpMq() {
        return product.equals("JumpMQ");
    }

    /**
     * Refuses a JumpMQ whose answers the command line would misread, and which would ignore parts of its requests.
     *
     * @param broker names the broker in the error
     * @throws ManagementException if the release is too old
     */
    public void requireSupported(String broker) {
        if (isJumpMq() && TOO_OLD.matcher(version).matches()) {
            String message = broker + " runs JumpMQ " + version + ", but this command needs 1.1.0 or later;"
                    + " upgrade the broker, or use the jumpmq command of release " + version;
            throw new ManagementException(UPGRADE_REQUIRED, message, MissingNode.getInstance());
        }
    }
}
