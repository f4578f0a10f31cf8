package io.jumpmq.transport;

import io.jumpmq.text.TextException;
import io.jumpmq.text.TextFile;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.bouncycastle.util.encoders.DecoderException;
import org.bouncycastle.util.io.pem.PemObject;
import org.bouncycastle.util.io.pem.PemReader;
import org.jspecify.annotations.Nullable;

/** The text of a PEM file. Text between its blocks is ignored. Every error names the file. */
record PemFile(Path path, String text) {
    private static final Set<String> CERTIFICATE_TYPES = Set.of("CERTIFICATE", "X509 CERTIFICATE");

    /** Reads a file. Bytes that are not UTF-8 are allowed in the comments around the blocks. */
    static PemFile read(Path path) throws FileSystemException {
        try {
            return new PemFile(path, TextFile.read(path).lenientText());
        } catch (TextException e) {
            throw unusable(path, String.valueOf(e.getMessage()), e);
        } catch (NoSuchFileException e) {
            throw unusable(path, "no such file", e);
        } catch (IOException e) {
            throw unusable(path, "the file is not readable: check its permissions", e);
        }
    }

    static FileSystemException unusable(Path path, String why, @Nullable Throwable cause) {
        FileSystemException exception = new FileSystemException(path.toString(), null, why);
        exception.initCause(cause);
        return exception;
    }

    private List<PemObject> blocks() throws FileSystemException {
        List<PemObject> blocks = new ArrayList<>();
        // The reader would skip a marker that does not begin its line, as in indented or carelessly joined files.
        try (PemReader reader = new PemReader(
                new StringReader(text.replace("-----BEGIN ", "\n-----BEGIN ").replace("-----END ", "\n-----END ")))) {
            for (PemObject block = reader.readPemObject(); block != null; block = reader.readPemObject()) {
                blocks.add(block);
            }
        } catch (IOException | DecoderException e) {
            throw unusable(path, "a PEM block in the file is truncated or damaged", e);
        }
        return blocks;
    }

    /** The certificates in file order; there is at least one. */
    List<X509Certificate> certificates() throws FileSystemException {
        List<X509Certificate> certificates = new ArrayList<>();
        try {
            CertificateFactory factory = CertificateFactory.getInstance("X.509");
            for (PemObject block : blocks()) {
                if (CERTIFICATE_TYPES.contains(block.getType())) {
                    certificates.add((X509Certificate)
                            factory.generateCertificate(new ByteArrayInputStream(block.getContent())));
                }
            }
        } catch (CertificateException e) {
            throw unusable(path, "cannot parse a certificate in the file: " + e.getMessage(), e);
        }
        if (certificates.isEmpty()) {
            throw unusable(path, "the file contains no PEM certificate", null);
        }
        return List.copyOf(certificates);
    }

    /** The file's first private key, which must belong to the first certificate of the chain. */
    PrivateKey privateKey(String password, Tls.Chain chain) throws FileSystemException {
        X509Certificate certificate = chain.certificates().get(0);
        String mismatch = "the private key does not match the first certificate in " + chain.file();
        try {
            PrivateKey key = KeyFactory.getInstance(certificate.getPublicKey().getAlgorithm())
                    .generatePrivate(new PKCS8EncodedKeySpec(pkcs8(password)));
            if (KeyMatch.isMismatch(key, certificate)) {
                throw unusable(path, mismatch, null);
            }
            return key;
        } catch (GeneralSecurityException e) {
            throw unusable(path, mismatch, e); // The key has another algorithm or size.
        }
    }

    private byte[] pkcs8(String password) throws FileSystemException {
        PemObject key = blocks().stream()
                .filter(block -> block.getType().endsWith("PRIVATE KEY"))
                .findFirst()
                .orElseThrow(() -> unusable(path, "the file contains no PEM private key", null));
        try {
            return KeyFormats.toPkcs8(key, password);
        } catch (IOException e) {
            throw unusable(path, "cannot read the private key: " + e.getMessage(), e);
        }
    }

    /** Omits the file's text, which may be a private key. */
    @Override
    public String toString() {
        return path.toString();
    }
}
