package io.jumpmq.security;

import io.jumpmq.value.PublicApi;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1Sequence;
import org.bouncycastle.asn1.ASN1TaggedObject;
import org.jspecify.annotations.Nullable;

/**
 * Selects the part of a client certificate that is used as the user name.
 *
 * @param alternative the kind of subject alternative name, if that is the source
 * @param index which alternative name of that kind, counted from 0
 */
@PublicApi
public record CertificateName(Source source, Alternative alternative, int index) {
    /** The whole distinguished name, which is RabbitMQ's default too. */
    public static final CertificateName DEFAULT = new CertificateName(Source.DISTINGUISHED_NAME, Alternative.DNS, 0);

    /** The certificate field that holds the name. */
    @PublicApi
    public enum Source {
        DISTINGUISHED_NAME,
        COMMON_NAME,
        SUBJECT_ALTERNATIVE_NAME
    }

    /** The kinds of subject alternative name. */
    @PublicApi
    public enum Alternative {
        OTHER_NAME(0),
        EMAIL(1),
        DNS(2),
        URI(6),
        IP(7);

        /** The kind's ASN.1 tag in a certificate (RFC 5280, section 4.2.1.6). */
        private final int tag;

        Alternative(int tag) {
            this.tag = tag;
        }
    }

    /** The user name; null if the certificate lacks the selected field. */
    @Nullable String of(X509Certificate certificate) {
        return switch (source) {
            case DISTINGUISHED_NAME ->
                DistinguishedName.of(certificate.getSubjectX500Principal()).toString();
            case COMMON_NAME ->
                DistinguishedName.of(certificate.getSubjectX500Principal()).commonName();
            case SUBJECT_ALTERNATIVE_NAME -> alternative(certificate);
        };
    }

    private @Nullable String alternative(X509Certificate certificate) {
        try {
            Collection<List<?>> names = certificate.getSubjectAlternativeNames();
            return names == null
                    ? null
                    : names.stream()
                            .filter(name -> name.get(0).equals(alternative.tag))
                            .skip(index)
                            .findFirst()
                            .map(name -> name.get(1) instanceof byte[] other ? otherName(other) : (String) name.get(1))
                            .orElse(null);
        } catch (CertificateParsingException e) {
            return null;
        }
    }

    /** The value of an otherName. Of a structured value, this is the first string. */
    private static String otherName(byte[] encoded) {
        ASN1Encodable value = ASN1Sequence.getInstance(encoded).getObjectAt(1);
        while (value instanceof ASN1TaggedObject || value instanceof ASN1Sequence) {
            value = value instanceof ASN1TaggedObject tagged
                    ? tagged.getBaseObject()
                    : ASN1Sequence.getInstance(value).getObjectAt(0);
        }
        return DistinguishedName.text(value);
    }
}
