package io.jumpmq.app;

import io.jumpmq.cli.Console;
import io.jumpmq.cli.JumpMqCommand;
import io.jumpmq.cli.manual.CommandHelp;
import io.jumpmq.cli.manual.ManPages;
import io.jumpmq.cli.manual.MarkdownReference;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.zip.Deflater;
import java.util.zip.GZIPOutputStream;
import picocli.AutoComplete;
import picocli.CommandLine;

/** A build step: writes the man pages, the shell completion script and the command reference into a directory. */
final class Manuals {
    /** The field of the gzip header that records the compression level (RFC 1952). Java leaves it 0; lintian reads it. */
    private static final int EXTRA_FLAGS_OFFSET = 8;

    private static final byte MAXIMUM_COMPRESSION = 2;

    private Manuals() {}

    /** The arguments are {@code [--gzip] DIRECTORY}; {@code --gzip} compresses the man pages as Debian requires. */
    public static void main(String[] arguments) throws IOException {
        boolean gzip = arguments.length > 0 && arguments[0].equals("--gzip");
        if (arguments.length != (gzip ? 2 : 1)) {
            throw new IllegalArgumentException("usage: Manuals [--gzip] DIRECTORY");
        }
        Path directory = Path.of(arguments[arguments.length - 1]);
        Console console = Console.ofProcess();
        CommandLine commands = JumpMqCommand.commandLine(console, Main.commands(console));
        CommandHelp help = CommandHelp.of(commands);

        Path man = Files.createDirectories(directory.resolve("man/man1"));
        for (Map.Entry<String, String> page : ManPages.of(help).entrySet()) {
            if (gzip) {
                writeCompressed(man.resolve(page.getKey() + ".gz"), page.getValue());
            } else {
                Files.writeString(man.resolve(page.getKey()), page.getValue());
            }
        }
        // The shell sources the script, so it has no interpreter line.
        String completion = AutoComplete.bash(help.name(), commands).replaceFirst("^#!.*\n", "");
        Files.writeString(
                Files.createDirectories(directory.resolve("completion")).resolve(help.name()), completion);
        Files.writeString(directory.resolve("cli-reference.md"), MarkdownReference.of(help));
    }

    private static void writeCompressed(Path file, String text) throws IOException {
        ByteArrayOutputStream compressed = new ByteArrayOutputStream();
        try (OutputStream out = new BestGzip(compressed)) {
            out.write(text.getBytes(StandardCharsets.UTF_8));
        }
        byte[] bytes = compressed.toByteArray();
        bytes[EXTRA_FLAGS_OFFSET] = MAXIMUM_COMPRESSION;
        Files.write(file, bytes);
    }

    private static final class BestGzip extends GZIPOutputStream {
        BestGzip(OutputStream out) throws IOException {
            super(out);
            def.setLevel(Deflater.BEST_COMPRESSION);
        }
    }
}
