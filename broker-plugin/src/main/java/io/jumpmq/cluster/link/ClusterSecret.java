package io.jumpmq.cluster.link;

import io.jumpmq.text.TextFile;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/** The secret that all nodes of a cluster share. It is never sent or logged, and is compared only in constant time. */
public final class ClusterSecret {
    private static final String ALGORITHM = "HmacSHA256";
    private static final int NEW_BYTES = 32;

    private static final String BYTE_ORDER_MARK = "\uFEFF";

    /** The HMAC key with which this node proves that it knows the secret. */
    private final SecretKeySpec key;

    /**
     * The HMAC keys that other nodes may use. There are several, because their copy of the secret's file may have been
     * saved with or without a byte order mark.
     */
    private final List<SecretKeySpec> accepted;

    /**
     * The secret without a byte order mark, from which {@link #derive} derives other keys. It is thus the same on all
     * nodes.
     */
    private final SecretKeySpec plain;

    private final int length;

    /**
     * Creates a secret.
     *
     * @param verbatim the secret as it is in its file, including any byte order mark. Earlier releases treat that mark
     *     as part of the secret, so they accept this node only if its HMAC key includes the mark
     */
    private ClusterSecret(String secret, String verbatim) {
        if (secret.isEmpty()) {
            throw new IllegalArgumentException("the cluster secret is empty");
        }
        key = key(verbatim);
        plain = key(secret);
        accepted = List.of(key, plain, key(BYTE_ORDER_MARK + secret));
        length = secret.getBytes(StandardCharsets.UTF_8).length;
    }

    private static SecretKeySpec key(String text) {
        return new SecretKeySpec(text.getBytes(StandardCharsets.UTF_8), ALGORITHM);
    }

    /**
     * Creates a secret from a text, without the white space around it.
     *
     * @throws IllegalArgumentException if it is empty
     */
    public static ClusterSecret of(String text) {
        return new ClusterSecret(text.strip(), text.strip());
    }

    /**
     * Reads the secret from a file.
     *
     * @throws FileSystemException with the file's name and the problem
     */
    public static ClusterSecret read(Path file) throws FileSystemException {
        try (InputStream in = Files.newInputStream(file)) {
            byte[] content = in.readNBytes(TextFile.MAX_BYTES);
            String secret = TextFile.of(content).text().strip();
            String verbatim = new String(content, StandardCharsets.UTF_8);
            boolean isUtf8 = Arrays.equals(verbatim.getBytes(StandardCharsets.UTF_8), content);
            return new ClusterSecret(secret, isUtf8 ? verbatim.strip() : secret);
        } catch (FileSystemException e) {
            throw e;
        } catch (IOException | IllegalArgumentException e) {
            FileSystemException unusable = new FileSystemException(
                    file.toString(),
                    null,
                    "invalid cluster secret: write any text to the file, such as the output of `openssl rand -hex 32` ("
                            + e.getMessage() + ")");
            unusable.initCause(e);
            throw unusable;
        }
    }

    /**
     * Writes a random secret to a file that only its owner can read, unless the file exists. The file appears
     * atomically, so that nodes that start together on one machine get the same secret.
     */
    public static void make(Path file) throws IOException {
        byte[] random = new byte[NEW_BYTES];
        new SecureRandom().nextBytes(random);
        Path directory = Files.createDirectories(file.toAbsolutePath().getParent());
        // This file has mode 600 on file systems with POSIX permissions.
        Path whole = Files.createTempFile(directory, ".secret", "");
        try {
            Files.writeString(whole, HexFormat.of().formatHex(random) + "\n", StandardOpenOption.SYNC);
            Files.createLink(file, whole);
            if (directory.getFileSystem().supportedFileAttributeViews().contains("posix")) {
                try (FileChannel entries = FileChannel.open(directory)) { // Windows cannot open a directory.
                    entries.force(true);
                }
            }
        } catch (FileAlreadyExistsException e) {
            // Another node has created the file first.
        } finally {
            Files.delete(whole);
        }
    }

    /** The length of the secret in bytes. */
    public int length() {
        return length;
    }

    /** Derives a key of 32 bytes for one purpose. It reveals neither the secret nor the key for any other purpose. */
    public byte[] derive(String purpose) {
        return proof(plain, ("JumpMQ key for " + purpose).getBytes(StandardCharsets.UTF_8));
    }

    /** The HMAC of a message, 32 bytes long. */
    byte[] proof(byte[] message) {
        return proof(key, message);
    }

    private static byte[] proof(SecretKeySpec key, byte[] message) {
        try {
            Mac mac = Mac.getInstance(ALGORITHM);
            mac.init(key);
            return mac.doFinal(message);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this Java runtime lacks " + ALGORITHM, e);
        }
    }

    boolean proves(byte[] proof, byte[] message) {
        return accepted.stream().anyMatch(candidate -> MessageDigest.isEqual(proof, proof(candidate, message)));
    }

    @Override
    public String toString() {
        return "(secret)";
    }
}
