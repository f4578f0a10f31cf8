package io.jumpmq.app;

/**
 * The URL paths of the HTTP servers.
 *
 * @param management the prefix of the API and the web pages; empty, or without a trailing slash
 * @param metrics the path for Prometheus
 */
record HttpPaths(String management, String metrics) {
    static final HttpPaths DEFAULT = new HttpPaths("", "/metrics");
}
