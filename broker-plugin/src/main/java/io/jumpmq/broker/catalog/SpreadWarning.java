package io.jumpmq.broker.catalog;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** The warning that a policy with {@link RingSettings#SPREAD_CONSUMERS} applies only to exchanges of other types. Any thread. */
public final class SpreadWarning {
    private SpreadWarning() {}

    /** A pattern may match other exchanges beside a ring, or none yet. Neither causes the warning. */
    public static Optional<String> of(VirtualHost vhost, Policy policy) {
        if (!Boolean.TRUE.equals(policy.definition().get(RingSettings.SPREAD_CONSUMERS))) {
            return Optional.empty();
        }
        List<ExchangeRecord> exchanges = vhost.exchanges().stream()
                .filter(exchange -> policy.equals(exchange.policy().policy()))
                .toList();
        if (exchanges.stream().anyMatch(ExchangeRecord::canSpreadConsumers)) {
            return Optional.empty();
        }
        return exchanges.stream()
                .min(Comparator.comparing(ExchangeRecord::name))
                .map(first -> RingSettings.SPREAD_CONSUMERS + " has no effect on the " + first.routingType()
                        + " exchange '" + first.name()
                        + "'" + (exchanges.size() > 1 ? " and " + (exchanges.size() - 1) + " more" : "")
                        + ", because it applies only to consistent-hash and modulus exchanges");
    }
}
