package io.jumpmq.broker.catalog.decision;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.Inequivalence;
import io.jumpmq.broker.catalog.RingOrdering;
import io.jumpmq.broker.catalog.RingSettings;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.ReplyCode;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Validates the commands that concern {@linkplain RingOrdering ordered rings}. Each check fails with
 * PRECONDITION_FAILED (406).
 */
final class OrderingRules {
    private OrderingRules() {}

    /** A new ring needs valid arguments. A declaration of an existing one may omit them, but not change them. */
    static void requireDeclarable(Command.DeclareExchange declare, @Nullable ExchangeRecord existing) {
        FieldTable arguments = declare.arguments();
        if (!RingSettings.declaresRing(declare)) {
            return;
        }
        for (String key : RingSettings.KEYS) {
            String name = RingSettings.argument(key);
            if (!arguments.has(name)) {
                continue;
            }
            Object value = RingSettings.read(key, arguments);
            if (existing == null && value == null) {
                throw refused("invalid arg '" + name + "' for exchange '" + declare.name() + "' in vhost '"
                        + declare.vhost() + "': " + RingSettings.expected(key));
            } else if (existing != null
                    && (value == null || !value.equals(RingSettings.read(key, existing.arguments())))) {
                Inequivalence.require(arguments, existing.arguments(), List.of(name), existing);
            }
        }
    }

    private static AmqpException refused(String reason) {
        return new AmqpException(ReplyCode.PRECONDITION_FAILED, reason);
    }
}
