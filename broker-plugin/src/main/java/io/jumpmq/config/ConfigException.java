package io.jumpmq.config;

/**
 * Reports the invalid settings that stop the start. The message has a line for each, with its location and its problem.
 */
public final class ConfigException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    ConfigException(String message) {
        super(message);
    }
}
