package io.jumpmq.transport;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.openssl.PEMEncryptedKeyPair;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.openssl.bc.BcPEMDecryptorProvider;
import org.bouncycastle.pkcs.PKCS8EncryptedPrivateKeyInfo;
import org.bouncycastle.pkcs.PKCSException;
import org.bouncycastle.pkcs.jcajce.JcePKCSPBEInputDecryptorProviderBuilder;
import org.bouncycastle.util.io.pem.PemObject;
import org.bouncycastle.util.io.pem.PemWriter;

/** Converts private keys to PKCS #8, the only format that Java reads. */
final class KeyFormats {
    private KeyFormats() {}

    /** The unencrypted PKCS #8 form of a PEM block in PKCS #1, SEC 1 or PKCS #8 format. */
    static byte[] toPkcs8(PemObject block, String password) throws IOException {
        if (block.getType().equals(PEMParser.TYPE_PRIVATE_KEY)) {
            return block.getContent();
        }
        StringWriter text = new StringWriter();
        try (PemWriter writer = new PemWriter(text)) {
            writer.writeObject(block);
        }
        Object key;
        try (PEMParser parser = new PEMParser(new StringReader(text.toString()))) {
            key = parser.readObject();
        } catch (RuntimeException e) {
            throw new IOException("its PEM block is damaged", e);
        }
        if (key instanceof PEMKeyPair plain) {
            return plain.getPrivateKeyInfo().getEncoded();
        }
        try {
            return decrypt(key, password).getEncoded();
        } catch (IOException | PKCSException | RuntimeException e) {
            throw new IOException(
                    password.isEmpty()
                            ? "it is encrypted, and the password setting is missing"
                            : "the password is wrong, or the key is damaged",
                    e);
        }
    }

    private static PrivateKeyInfo decrypt(Object key, String password) throws IOException, PKCSException {
        if (key instanceof PEMEncryptedKeyPair traditional) {
            // OpenSSL uses the password's UTF-8 bytes; this decryptor takes one byte from each char.
            char[] bytes = new String(password.getBytes(UTF_8), ISO_8859_1).toCharArray();
            return traditional.decryptKeyPair(new BcPEMDecryptorProvider(bytes)).getPrivateKeyInfo();
        }
        return ((PKCS8EncryptedPrivateKeyInfo) key)
                .decryptPrivateKeyInfo(new JcePKCSPBEInputDecryptorProviderBuilder()
                        .setProvider(new BouncyCastleProvider())
                        .build(password.toCharArray()));
    }
}
