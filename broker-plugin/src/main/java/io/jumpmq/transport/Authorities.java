package io.jumpmq.transport;

import io.jumpmq.text.TextFile;
import java.security.GeneralSecurityException;
import java.security.cert.CertPathBuilder;
import java.security.cert.CertStore;
import java.security.cert.CertificateException;
import java.security.cert.CollectionCertStoreParameters;
import java.security.cert.PKIXBuilderParameters;
import java.security.cert.PKIXCertPathBuilderResult;
import java.security.cert.TrustAnchor;
import java.security.cert.X509CertSelector;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Date;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Verifies a peer's certificate chain against the certificates that are listed in a CA file. Java alone would trust
 * each listed certificate without further checks. Here a chain must end at a root, so listed intermediates count
 * towards the depth limit, and the dates of all certificates are checked.
 */
final class Authorities {
    private final List<X509Certificate> listed;
    private final List<X509Certificate> roots;
    private final int depth;
    private final boolean partialChain;

    /**
     * Finds the root certificates among the listed ones.
     *
     * @param depth the most intermediate certificates in a path
     * @param partialChain whether a listed certificate whose issuer is not listed counts as a root, and a peer may
     *     present a self-signed certificate
     */
    Authorities(List<X509Certificate> listed, int depth, boolean partialChain) {
        this.listed = listed;
        this.depth = depth;
        this.partialChain = partialChain;
        this.roots = listed.stream()
                .filter(one -> isSelfIssued(one)
                        || (partialChain && listed.stream().noneMatch(other -> hasIssued(other, one))))
                .toList();
    }

    /**
     * Finds a valid path from a peer's certificate to a root.
     *
     * @return the earliest expiry among the certificates of that path
     * @throws CertificateException with the reason if there is no such path
     */
    Instant verify(List<X509Certificate> chain, Instant now) throws CertificateException {
        if (isRefusedAsSelfSigned(chain.get(0))) {
            throw new CertificateException(selfSigned(chain.get(0)));
        }
        List<X509Certificate> known =
                Stream.concat(listed.stream(), chain.stream()).toList();
        try {
            PKIXCertPathBuilderResult found = build(chain.get(0), known, now);
            return Stream.concat(
                            found.getCertPath().getCertificates().stream().map(X509Certificate.class::cast),
                            Stream.of(found.getTrustAnchor().getTrustedCert()))
                    .map(certificate -> certificate.getNotAfter().toInstant())
                    .min(Comparator.naturalOrder())
                    .orElseThrow();
        } catch (GeneralSecurityException e) {
            List<X509Certificate> path = pathFrom(chain.get(0), known, now);
            throw new CertificateException(defect(path, path.size() - 2, now).orElse(e.getMessage()), e);
        }
    }

    private PKIXCertPathBuilderResult build(X509Certificate peer, List<X509Certificate> known, Instant now)
            throws GeneralSecurityException {
        Set<TrustAnchor> anchors = roots.stream()
                .filter(root -> isValid(root, now))
                .map(root -> new TrustAnchor(root, null))
                .collect(Collectors.toSet());
        X509CertSelector target = new X509CertSelector();
        target.setCertificate(peer);
        PKIXBuilderParameters parameters = new PKIXBuilderParameters(anchors, target);
        parameters.addCertStore(CertStore.getInstance("Collection", new CollectionCertStoreParameters(known)));
        parameters.setDate(Date.from(now));
        parameters.setMaxPathLength(depth);
        parameters.setRevocationEnabled(false);
        return (PKIXCertPathBuilderResult) CertPathBuilder.getInstance("PKIX").build(parameters);
    }

    /**
     * Describes each problem with the listed certificates that would make a peer's verification fail, and its remedy.
     */
    List<String> defects(Instant now) {
        Stream<String> ofPaths = listed.stream()
                .filter(certificate -> isValid(certificate, now) || !isRenewed(certificate, now))
                .map(certificate -> pathFrom(certificate, listed, now))
                .flatMap(path -> defect(path, path.size() - 1, now).stream());
        Stream<String> ofLeaves = listed.stream()
                .filter(certificate -> certificate.getBasicConstraints() < 0 && isRefusedAsSelfSigned(certificate))
                .map(Authorities::selfSigned);
        return Stream.concat(ofPaths, ofLeaves).distinct().toList();
    }

    /** Whether a valid certificate with the same subject and key is listed. */
    private boolean isRenewed(X509Certificate certificate, Instant now) {
        return listed.stream()
                .anyMatch(other -> isValid(other, now)
                        && other.getSubjectX500Principal().equals(certificate.getSubjectX500Principal())
                        && other.getPublicKey().equals(certificate.getPublicKey()));
    }

    private boolean isRefusedAsSelfSigned(X509Certificate peer) {
        return !partialChain && hasIssued(peer, peer);
    }

    private static String selfSigned(X509Certificate peer) {
        return "the certificate " + name(peer) + " is self-signed: have a CA issue it, or set partial_chain = true";
    }

    /** Describes the first of these certificates that has expired or is not valid yet. */
    static Optional<String> dateDefect(List<X509Certificate> certificates, Instant now) {
        return certificates.stream()
                .filter(certificate -> !isValid(certificate, now))
                .findFirst()
                .map(certificate -> "the certificate " + name(certificate) + " is valid only from "
                        + certificate.getNotBefore().toInstant() + " to "
                        + certificate.getNotAfter().toInstant() + ": renew it");
    }

    private Optional<String> defect(List<X509Certificate> path, int intermediates, Instant now) {
        Optional<String> ofDates = dateDefect(path, now);
        if (ofDates.isPresent()) {
            return ofDates;
        }
        X509Certificate last = path.get(path.size() - 1);
        if (!roots.contains(last)) {
            return Optional.of(
                    "cacertfile lacks the root CA of " + name(path.get(0)) + ": add it, or set partial_chain = true");
        }
        return intermediates <= depth
                ? Optional.empty()
                : Optional.of("the chain of " + name(path.get(0)) + " has " + intermediates
                        + " intermediate certificates, but the depth setting allows " + depth + ": raise it");
    }

    /** Returns a node's own chain, extended by the listed intermediates that a peer needs to reach the root. */
    List<X509Certificate> complete(List<X509Certificate> own, Instant now) {
        Stream<X509Certificate> missing = pathFrom(own.get(own.size() - 1), listed, now).stream()
                .skip(1)
                .takeWhile(issuer -> !isSelfIssued(issuer) && isValid(issuer, now) && !own.contains(issuer));
        return Stream.concat(own.stream(), missing).toList();
    }

    /**
     * Builds the path from a certificate through its issuers, as far as they are known. Among several issuers, it
     * prefers valid ones, and then roots.
     */
    private List<X509Certificate> pathFrom(X509Certificate first, List<X509Certificate> known, Instant now) {
        List<X509Certificate> path = new ArrayList<>();
        for (Optional<X509Certificate> next = Optional.of(first); next.isPresent(); ) {
            X509Certificate last = next.get();
            path.add(last);
            next = known.stream()
                    .filter(issuer -> !roots.contains(last) && !path.contains(issuer) && hasIssued(issuer, last))
                    .max(Comparator.comparing((X509Certificate issuer) -> isValid(issuer, now))
                            .thenComparing(Authorities::isSelfIssued)
                            .thenComparing(X509Certificate::getNotAfter));
        }
        return path;
    }

    private static boolean hasIssued(X509Certificate issuer, X509Certificate certificate) {
        if (!issuer.getSubjectX500Principal().equals(certificate.getIssuerX500Principal())) {
            return false;
        }
        try {
            certificate.verify(issuer.getPublicKey());
            return true;
        } catch (GeneralSecurityException e) {
            return false; // The candidate is a different CA that has the same name.
        }
    }

    private static boolean isSelfIssued(X509Certificate certificate) {
        return certificate.getSubjectX500Principal().equals(certificate.getIssuerX500Principal());
    }

    private static boolean isValid(X509Certificate certificate, Instant now) {
        return !now.isBefore(certificate.getNotBefore().toInstant())
                && !now.isAfter(certificate.getNotAfter().toInstant());
    }

    private static String name(X509Certificate certificate) {
        return "'" + TextFile.visible(certificate.getSubjectX500Principal().getName()) + "'";
    }
}
