package io.jumpmq.cli.demo;

import java.util.Map;

/**
 * The result of one demonstration.
 *
 * @param success the sentence to print if it succeeded
 * @param json its fields in the JSON output
 */
record Finding(boolean good, String success, Map<String, Object> json) {}
