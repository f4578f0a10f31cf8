package io.jumpmq.config;

/** An invalid setting, which stops the start. The message gives its location, its value and the allowed values. */
public final class ConfigException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    ConfigException(String message) {
        super(message);
    }
}
