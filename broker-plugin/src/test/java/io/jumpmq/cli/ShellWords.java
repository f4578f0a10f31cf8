package io.jumpmq.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.OutputStream;
import java.util.List;

/** Reads a printed command as a shell does when an operator pastes it. */
public final class ShellWords {
    private ShellWords() {}

    /** The arguments that bash passes to {@code jumpmq}. */
    public static List<String> of(String command) throws IOException {
        Process shell = new ProcessBuilder("bash").start();
        try (OutputStream script = shell.getOutputStream()) {
            script.write(("jumpmq() { printf '%s\\0' \"$@\"; }\n" + command).getBytes(UTF_8));
        }
        String printed = new String(shell.getInputStream().readAllBytes(), UTF_8);
        return List.of(printed.substring(0, printed.length() - 1).split("\0", -1));
    }
}
