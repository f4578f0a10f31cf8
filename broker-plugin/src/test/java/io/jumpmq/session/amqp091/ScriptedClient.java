package io.jumpmq.session.amqp091;

import java.io.IOException;
import java.io.UncheckedIOException;

/** A client of a {@link SteppedBroker} with channel 1 open, driven by {@link ScriptedConversation} scripts. */
final class ScriptedClient {
    private final SteppedPeer peer;

    ScriptedClient(SteppedBroker broker) {
        peer = new SteppedPeer(broker);
        play("""
                > open capabilities=cancels
                > 1 channel.open
                < 1 channel.open-ok
                """);
    }

    ScriptedClient play(String script) {
        try {
            new ScriptedConversation("script", peer).play(script.lines().toList());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return this;
    }

    ScriptedClient confirming() {
        return play("> 1 confirm.select\n< 1 confirm.select-ok");
    }

    /** The lines that publish one byte with these arguments of basic.publish. */
    static String publish(String arguments) {
        return "> 1 basic.publish " + arguments + "\n> 1 header size=1\n> 1 body x\n";
    }

    /** The lines that expect a method with one byte of content. */
    static String content(String method) {
        return "< 1 " + method + "\n< 1 header\n< 1 body x\n";
    }
}
