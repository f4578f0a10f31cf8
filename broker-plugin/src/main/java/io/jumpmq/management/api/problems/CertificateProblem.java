package io.jumpmq.management.api.problems;

import io.jumpmq.management.api.status.Problem;
import io.jumpmq.management.api.status.ProblemKind;
import io.jumpmq.management.api.status.ProblemKind.Severity;
import io.jumpmq.management.node.Node;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds the certificate of a node's listeners and links that expires first, if that is soon. */
final class CertificateProblem {
    private static final Duration SOON = Duration.ofDays(14);

    /** Tools renew a certificate when a third of its lifetime is left. Until then, its expiry is only information. */
    private static final int RENEWAL_SHARE = 3;

    private record Found(Node.Certificates file, X509Certificate certificate) {
        Instant end() {
            return certificate.getNotAfter().toInstant();
        }

        Severity severity(Instant now) {
            Duration lifetime = Duration.between(certificate.getNotBefore().toInstant(), end());
            if (!now.isBefore(end())) {
                return Severity.CRITICAL;
            }
            return now.isBefore(end().minus(lifetime.dividedBy(RENEWAL_SHARE))) ? Severity.INFO : Severity.WARNING;
        }
    }

    private CertificateProblem() {}

    static Optional<Map<String, @Nullable Object>> of(Node node) {
        Instant now = Instant.ofEpochMilli(node.clock().wallMillis());
        return Stream.concat(
                        node.listeners().get().stream()
                                .map(listener -> Stream.of(listener.certificates(), listener.authorities())
                                        .filter(Objects::nonNull)
                                        .toList()),
                        Stream.of(node.linkCertificates().get()))
                .flatMap(CertificateProblem::needed)
                .filter(found -> found.end().isBefore(now.plus(SOON)))
                .min(Comparator.comparing((Found found) -> found.severity(now)).thenComparing(Found::end))
                .map(found -> row(node.name(), found, now));
    }

    /**
     * The certificates of the chain, and the CA that lasts longest. A file of CAs may keep expired ones beside their
     * successors, and a chain may end in an old root that no client needs.
     *
     * @param files a chain and its CAs, if there are any
     */
    private static Stream<Found> needed(List<Node.Certificates> files) {
        Stream<Found> chain = files.stream()
                .limit(1)
                .flatMap(file -> file.chain().stream()
                        .filter(one -> one.equals(file.chain().get(0))
                                || !one.getSubjectX500Principal().equals(one.getIssuerX500Principal()))
                        .map(one -> new Found(file, one)));
        Optional<Found> authority = files.stream()
                .skip(1)
                .flatMap(file -> file.chain().stream().map(one -> new Found(file, one)))
                .max(Comparator.comparing(Found::end));
        return Stream.concat(chain, authority.stream());
    }

    private static Map<String, @Nullable Object> row(String node, Found found, Instant now) {
        Severity severity = found.severity(now);
        String cause = "The certificate '"
                + found.certificate.getSubjectX500Principal().getName() + "' in " + found.file.file()
                + (severity == Severity.CRITICAL ? " expired at " : " expires at ") + found.end() + ".";
        return new Problem("node", null, node)
                .is(ProblemKind.CERTIFICATE_EXPIRING, severity, null, cause)
                .next(
                        "Replace the file with a renewed one. The node loads it without a restart. On that node, this"
                                + " command lists the files that still need it.",
                        "jumpmq ctl check_certificate_expiration --within " + SOON.toDays() + " --unit days");
    }
}
