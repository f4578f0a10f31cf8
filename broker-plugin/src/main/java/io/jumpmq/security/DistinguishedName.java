package io.jumpmq.security;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.Charset;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1OctetString;
import org.bouncycastle.asn1.BERTags;
import org.bouncycastle.asn1.x500.AttributeTypeAndValue;
import org.bouncycastle.asn1.x500.X500Name;
import org.jspecify.annotations.Nullable;

/**
 * A certificate's subject or issuer in RabbitMQ's notation: {@code CN=client,O=Example}. These strings serve as user
 * names, and Java's own notation escapes characters differently.
 *
 * @param parts from the most general, such as the country, to the most specific; a part may have several attributes
 */
public record DistinguishedName(List<List<Attribute>> parts) {
    private static final String COMMON_NAME = "CN";

    private static final Map<String, String> KEYWORDS = Map.ofEntries(
            Map.entry("2.5.4.3", COMMON_NAME),
            Map.entry("2.5.4.4", "SN"),
            Map.entry("2.5.4.5", "SERIALNUMBER"),
            Map.entry("2.5.4.6", "C"),
            Map.entry("2.5.4.7", "L"),
            Map.entry("2.5.4.8", "ST"),
            Map.entry("2.5.4.10", "O"),
            Map.entry("2.5.4.11", "OU"),
            Map.entry("2.5.4.12", "TITLE"),
            Map.entry("2.5.4.42", "GIVENNAME"),
            Map.entry("2.5.4.43", "INITIALS"),
            Map.entry("2.5.4.44", "GENERATIONQUALIFIER"),
            Map.entry("2.5.4.65", "PSEUDONYM"),
            Map.entry("0.9.2342.19200300.100.1.1", "UID"),
            Map.entry("0.9.2342.19200300.100.1.25", "DC"),
            Map.entry("1.2.840.113549.1.9.1", "EMAILADDRESS"));

    /** One attribute, such as the keyword {@code O} with the value {@code Example}. */
    public record Attribute(String keyword, String value) {
        private static Attribute of(AttributeTypeAndValue attribute) {
            String type = attribute.getType().getId();
            return new Attribute(KEYWORDS.getOrDefault(type, type), text(attribute.getValue()));
        }

        @Override
        public String toString() {
            return keyword + "=" + escaped(value);
        }
    }

    public static DistinguishedName of(X500Principal name) {
        return new DistinguishedName(Stream.of(
                        X500Name.getInstance(name.getEncoded()).getRDNs())
                .map(part ->
                        Stream.of(part.getTypesAndValues()).map(Attribute::of).toList())
                .toList());
    }

    /** The content of an ASN.1 value as text. Bouncy Castle's own decoding would refuse some values that certificates have. */
    static String text(ASN1Encodable value) {
        byte[] encoded;
        try {
            encoded = value.toASN1Primitive().getEncoded();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        Charset charset = switch (encoded[0]) {
            case BERTags.UTF8_STRING -> UTF_8;
            case BERTags.BMP_STRING -> UTF_16BE;
            case BERTags.UNIVERSAL_STRING -> Charset.forName("UTF-32BE");
            default -> ISO_8859_1;
        };
        encoded[0] = BERTags.OCTET_STRING;
        return new String(ASN1OctetString.getInstance(encoded).getOctets(), charset);
    }

    /** The common name, or null if there is none. Several common names are joined by commas. */
    @Nullable String commonName() {
        List<String> names = parts.stream()
                .flatMap(List::stream)
                .filter(attribute -> attribute.keyword.equals(COMMON_NAME))
                .map(Attribute::value)
                .toList();
        return names.isEmpty() ? null : String.join(",", names);
    }

    private static String escaped(String value) {
        StringBuilder out = new StringBuilder();
        byte[] bytes = value.getBytes(UTF_8);
        for (int i = 0; i < bytes.length; i++) {
            int next = bytes[i] & 0xff;
            boolean isFirst = i == 0;
            boolean atEdge = isFirst ? next == ' ' || next == '#' : i == bytes.length - 1 && next == ' ';
            if (next < ' ' || next >= '~') {
                out.append('\\').append(String.format("%02X", next));
            } else if (atEdge || "\"+,;<>\\".indexOf(next) >= 0) {
                out.append('\\').append((char) next);
            } else {
                out.append((char) next);
            }
        }
        return out.toString();
    }

    /** Writes the most specific part first. */
    @Override
    public String toString() {
        StringBuilder out = new StringBuilder();
        for (List<Attribute> part : parts) {
            String text = part.stream().map(Attribute::toString).collect(Collectors.joining("+"));
            out.insert(0, out.isEmpty() ? text : text + ",");
        }
        return out.toString();
    }
}
