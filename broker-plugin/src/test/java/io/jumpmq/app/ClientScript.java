package io.jumpmq.app;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A running script of {@code src/test/resources/clients}, in Python or JavaScript. */
record ClientScript(Process process) implements AutoCloseable {
    private static final Path DIRECTORY = Path.of("src", "test", "resources", "clients");

    static ClientScript start(String script, List<String> arguments) throws IOException {
        String interpreter = script.endsWith(".py") ? Installed.python() : "node";
        List<String> command =
                new ArrayList<>(List.of(interpreter, DIRECTORY.resolve(script).toString()));
        command.addAll(arguments);
        ProcessBuilder builder = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT);
        builder.environment().put("NODE_PATH", Installed.nodeModules().toString());
        return new ClientScript(builder.start());
    }

    /** Kills the script, and waits until it has exited. */
    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
