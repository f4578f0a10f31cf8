package io.jumpmq.management.api.nodes;

import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.node.Node;
import java.math.BigInteger;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Finds the listeners whose certificates expire soon, or are not valid yet. */
final class CertificateExpiration {
    private static final long SECONDS_PER_DAY = Duration.ofDays(1).toSeconds();
    private static final long SECONDS_PER_YEAR = 365 * SECONDS_PER_DAY;
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("uuuu-MM-dd H:mm:ss", Locale.ROOT).withZone(ZoneOffset.UTC);

    private record End(String subject, String time) {}

    private final String node;
    private final Instant now;
    private final BigInteger seconds;

    /**
     * Prepares a search for certificates that expire within a period.
     *
     * @param node the name of the listeners' node
     * @param within the number of units, as text from the request
     * @param unit days, weeks, months (twelve of which are 365 days) or years
     * @throws HttpError if the number or the unit is invalid
     */
    CertificateExpiration(String node, String within, String unit, Instant now) {
        this.node = node;
        this.now = now;
        try {
            this.seconds = new BigInteger(within).multiply(BigInteger.valueOf(secondsOf(unit)));
        } catch (NumberFormatException e) {
            throw HttpError.badRequest("Invalid expiration value.");
        }
    }

    private static long secondsOf(String unit) {
        return switch (unit.toLowerCase(Locale.ROOT)) {
            case "days" -> SECONDS_PER_DAY;
            case "weeks" -> 7 * SECONDS_PER_DAY;
            case "months" -> SECONDS_PER_YEAR / 12;
            case "years" -> SECONDS_PER_YEAR;
            default ->
                throw HttpError.badRequest("Time unit not recognised. Supported units: days, weeks, months, years.");
        };
    }

    /** The affected listeners in RabbitMQ's format, each with the expiry times of its certificates. */
    List<Map<String, @Nullable Object>> among(List<Node.Listener> listeners) {
        List<Map<String, @Nullable Object>> found = new ArrayList<>();
        for (Node.Listener listener : listeners) {
            List<End> own = ends(listener.certificates());
            List<End> authorities = ends(listener.authorities());
            if (!own.isEmpty() || !authorities.isEmpty()) {
                found.add(document(listener, own, authorities));
            }
        }
        return found;
    }

    private Map<String, @Nullable Object> document(Node.Listener listener, List<End> own, List<End> authorities) {
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("node", node);
        map.put("protocol", listener.protocol());
        map.put("interface", listener.host());
        map.put("port", listener.port());
        map.put("certfile", file(listener.certificates()));
        map.put("cacertfile", file(listener.authorities()));
        map.put("certfile_expires_on", own.stream().map(End::time).toList());
        map.put("cacertfile_expires_on", authorities.stream().map(End::time).toList());
        map.put("certfile_subjects", own.stream().map(End::subject).toList());
        map.put("cacertfile_subjects", authorities.stream().map(End::subject).toList());
        return map;
    }

    private static @Nullable String file(Node.@Nullable Certificates certificates) {
        return certificates == null ? null : certificates.file().toString();
    }

    private List<End> ends(Node.@Nullable Certificates certificates) {
        List<End> ends = new ArrayList<>();
        for (X509Certificate certificate : certificates == null ? List.<X509Certificate>of() : certificates.chain()) {
            String subject = certificate.getSubjectX500Principal().getName();
            Instant first = certificate.getNotBefore().toInstant();
            Instant last = certificate.getNotAfter().toInstant();
            if (first.isAfter(now)) {
                ends.add(new End(subject, "not valid before " + TIME.format(first)));
            } else if (BigInteger.valueOf(Duration.between(now, last).toSeconds())
                            .compareTo(seconds)
                    < 0) {
                ends.add(new End(subject, TIME.format(last)));
            }
        }
        return ends;
    }
}
