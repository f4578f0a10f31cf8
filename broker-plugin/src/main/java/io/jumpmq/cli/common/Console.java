package io.jumpmq.cli.common;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedOutputStream;
import java.io.BufferedReader;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.PrintWriter;
import org.apache.commons.io.output.ProxyOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * The three streams of a command. Text is UTF-8 whatever the locale, so that output is the same everywhere. Except
 * through {@link #rawOut}, this class {@linkplain InertWriter escapes} all text, so that the text cannot send control
 * sequences to the terminal.
 */
public final class Console {
    /** Says whether standard error is a terminal. The launcher sets this property, because Java 17 cannot tell. */
    private static final String TERMINAL_PROPERTY = "jumpmq.terminal";

    private static final String INTERACTIVE_PROPERTY = "jumpmq.interactive";

    private static final String OUTPUT_PROPERTY = "jumpmq.output.terminal";

    private static final int BUFFER = 1 << 16;

    private final InputStream in;
    private final OutputStream out;
    private final PrintWriter rawErr;
    private final PrintWriter err;
    private final boolean progress;
    private final boolean interactive;

    /** Why a write to standard output has failed. A {@link PrintWriter} would hide that. */
    private volatile @Nullable IOException lostOutput;

    /**
     * Creates a console on these streams.
     *
     * @param progress whether {@code err} is a terminal, on which commands show their progress
     * @param interactive whether a user can answer prompts on {@code in}
     */
    public Console(InputStream in, OutputStream out, PrintWriter err, boolean progress, boolean interactive) {
        this.in = in;
        this.out = new ProxyOutputStream(out) {
            @Override
            protected void handleIOException(IOException e) throws IOException {
                lostOutput = e;
                throw e;
            }
        };
        this.rawErr = err;
        this.err = new PrintWriter(new InertWriter(err), true);
        this.progress = progress;
        this.interactive = interactive;
    }

    /** The console of this process. */
    public static Console ofProcess() {
        return new Console(
                System.in,
                new BufferedOutputStream(new FileOutputStream(FileDescriptor.out), BUFFER),
                new PrintWriter(new FileOutputStream(FileDescriptor.err), true, UTF_8),
                Boolean.getBoolean(TERMINAL_PROPERTY),
                Boolean.getBoolean(INTERACTIVE_PROPERTY));
    }

    public InputStream in() {
        return in;
    }

    /** Standard output without escaping: only for the command's own help, and to repeat its input byte for byte. */
    public OutputStream rawOut() {
        return out;
    }

    public PrintWriter err() {
        return err;
    }

    public boolean progress() {
        return progress;
    }

    /** Whether standard output is a terminal, and not a file or a pipe. */
    public static boolean printsToTerminal() {
        return Boolean.getBoolean(OUTPUT_PROPERTY);
    }

    public boolean interactive() {
        return interactive;
    }

    /**
     * Prints text on standard output.
     *
     * @throws OutputException if the write fails
     */
    public void print(String text) {
        printRaw(InertWriter.escape(text));
    }

    /** Erases the last lines of standard output, which must be a terminal. */
    public void eraseLines(int count) {
        printRaw("\u001b[" + count + "A\u001b[J");
    }

    private void printRaw(String text) {
        try {
            out.write(text.getBytes(UTF_8));
        } catch (IOException e) {
            throw new OutputException(e);
        }
    }

    /** Asks a yes-or-no question. Any answer other than yes counts as no. */
    public boolean confirms(String question) {
        flush();
        err.print(question + " [y/N] ");
        err.flush();
        try {
            String answer = new BufferedReader(new InputStreamReader(in, UTF_8)).readLine();
            return answer != null
                    && (answer.strip().equalsIgnoreCase("y") || answer.strip().equalsIgnoreCase("yes"));
        } catch (IOException e) {
            return false;
        }
    }

    /** Replaces the progress line on a terminal; an empty text removes it. */
    public void showProgress(String text) {
        if (progress) {
            rawErr.print("\r\u001b[K");
            err.print(text);
            err.flush();
        }
    }

    /** Prints a one-line problem on standard error, after flushing all earlier output. */
    public void complain(String problem) {
        printError("jumpmq: " + problem);
    }

    /** Prints a line on standard error, after flushing all earlier output. It does so even if that flush fails. */
    public void printError(String line) {
        try {
            out.flush();
        } catch (IOException ignored) {
            // The next flush reports this failure.
        }
        err.println(line);
    }

    /**
     * Flushes standard output.
     *
     * @throws OutputException if this or any earlier write has failed
     */
    public void flush() {
        IOException earlier = lostOutput;
        if (earlier != null) {
            throw new OutputException(earlier);
        }
        try {
            out.flush();
        } catch (IOException e) {
            throw new OutputException(e);
        }
    }
}
