package io.jumpmq.broker.exchange;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.plugin.ExchangeType;
import io.jumpmq.plugin.NewExchange;
import io.jumpmq.plugin.PublishedMessage;
import io.jumpmq.plugin.Router;
import io.jumpmq.ring.hash.ModulusHash;
import java.util.ArrayList;
import java.util.List;

/** Routes along one binding: the hash of the routing key, modulo the number of bindings. */
public final class ModulusHashExchange implements ExchangeType {
    public static final String NAME = "x-modulus-hash";

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public String description() {
        return "Modulus hashing exchange";
    }

    @Override
    public Router create(NewExchange exchange) {
        // Routes may be cached although CC and BCC keys are hashed too, because the broker never caches the route of a
        // message that has them.
        return new OneBindingRouter((message, bindings) -> ModulusHash.bucket(keys(message), bindings), true);
    }

    private static List<byte[]> keys(PublishedMessage message) {
        List<byte[]> keys = new ArrayList<>(List.of(message.routingKey()));
        for (String header : List.of("CC", "BCC")) {
            if (message.header(header) instanceof List<?> copies) {
                copies.forEach(key -> keys.add(
                        key instanceof byte[] bytes
                                ? bytes
                                : String.valueOf(key).getBytes(UTF_8)));
            }
        }
        return keys;
    }
}
