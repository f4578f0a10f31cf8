package io.jumpmq.broker.exchange;

import io.jumpmq.plugin.ExchangeType;
import io.jumpmq.plugin.NewExchange;
import io.jumpmq.plugin.Router;
import java.util.concurrent.ThreadLocalRandom;

/** Routes each message along one binding, chosen at random. */
public final class RandomExchange implements ExchangeType {
    @Override
    public String name() {
        return "x-random";
    }

    @Override
    public String description() {
        return "Random exchange";
    }

    @Override
    public Router create(NewExchange exchange) {
        return new OneBindingRouter(
                (message, bindings) -> ThreadLocalRandom.current().nextInt(bindings), false);
    }
}
