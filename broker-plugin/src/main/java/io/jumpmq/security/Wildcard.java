package io.jumpmq.security;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A percent-encoded pattern for a whole name. An asterisk matches any text, and <code>{vhost}</code> the virtual host's
 * name.
 */
public final class Wildcard {
    private static final String VHOST = "{vhost}";

    private final String text;
    private final boolean namesVhost;

    /** The literal text around the asterisks. */
    private final List<String> parts;

    /**
     * Parses a pattern.
     *
     * @throws IllegalArgumentException if its percent-encoding is invalid
     */
    public Wildcard(String text) {
        this.text = text;
        this.namesVhost = text.contains(VHOST);
        this.parts = Stream.of(text.split("\\*", -1))
                .map(part -> URLDecoder.decode(part, UTF_8))
                .toList();
    }

    /** The pattern that matches exactly this name. */
    public static String literal(String name) {
        return URLEncoder.encode(name, UTF_8).replace("*", "%2A");
    }

    boolean matches(String name, String vhost) {
        return in(vhost).matches(name);
    }

    private Wildcard in(String vhost) {
        return namesVhost ? new Wildcard(text.replace(VHOST, literal(vhost))) : this;
    }

    /** The same pattern as a regular expression that both Java and JavaScript can read. */
    String asRegex(String vhost) {
        return in(vhost).parts.stream()
                .map(part -> part.replaceAll("[\\\\^$.*+?()\\[\\]{}|]", "\\\\$0"))
                .collect(Collectors.joining(".*", "^", "$"));
    }

    /** Whether a name matches, without substituting a virtual host. */
    public boolean matches(String name) {
        String first = parts.get(0);
        if (parts.size() == 1) {
            return name.equals(first);
        }
        if (!name.startsWith(first)) {
            return false;
        }
        int at = first.length();
        for (int i = 1; i < parts.size() - 1; i++) {
            int found = name.indexOf(parts.get(i), at);
            if (found < 0) {
                return false;
            }
            at = found + parts.get(i).length();
        }
        String last = parts.get(parts.size() - 1);
        return name.length() - at >= last.length() && name.endsWith(last);
    }
}
