package io.jumpmq.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.cli.common.UsageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Decodes the process's arguments as UTF-8, whatever the locale. Java decodes them by the locale, and an ASCII locale
 * replaces all other characters, so such keys would be hashed to the wrong buckets.
 */
final class ProcessArguments {
    /** Linux exposes the raw argument bytes here, each ended by a zero. Other systems pass Unicode arguments. */
    private static final Path COMMAND_LINE = Path.of("/proc/self/cmdline");

    private ProcessArguments() {}

    /**
     * Decodes the arguments again from their raw bytes, if those are available.
     *
     * @throws UsageException if they are not UTF-8
     */
    static String[] utf8(String... decoded) {
        try {
            return Files.isReadable(COMMAND_LINE) ? utf8(Files.readAllBytes(COMMAND_LINE), decoded) : decoded;
        } catch (IOException e) {
            return decoded;
        }
    }

    static String[] utf8(byte[] commandLine, String... decoded) {
        List<byte[]> all = new ArrayList<>();
        int start = 0;
        for (int i = 0; i < commandLine.length; i++) {
            if (commandLine[i] == 0) {
                all.add(Arrays.copyOfRange(commandLine, start, i));
                start = i + 1;
            }
        }
        // The java command and its options precede the arguments.
        return all.size() < decoded.length
                ? decoded
                : all.subList(all.size() - decoded.length, all.size()).stream()
                        .map(ProcessArguments::utf8)
                        .toArray(String[]::new);
    }

    private static String utf8(byte[] argument) {
        try {
            return UTF_8.newDecoder().decode(ByteBuffer.wrap(argument)).toString();
        } catch (CharacterCodingException e) {
            throw new UsageException("the argument '" + new String(argument, UTF_8)
                    + "' is not UTF-8; pass binary keys in hexadecimal with --hex");
        }
    }
}
