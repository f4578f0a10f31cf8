package io.jumpmq.transport.shovel;

import com.rabbitmq.client.LongString;
import com.rabbitmq.client.SaslConfig;
import com.rabbitmq.client.SaslMechanism;
import com.rabbitmq.client.impl.CRDemoMechanism;
import com.rabbitmq.client.impl.ExternalMechanism;
import com.rabbitmq.client.impl.LongStringHelper;
import com.rabbitmq.client.impl.PlainMechanism;
import io.jumpmq.value.FieldTable;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the first of a URI's login mechanisms that the other broker offers.
 *
 * @param names the values of {@code auth_mechanism}
 */
record Logins(List<String> names) implements SaslConfig {
    @Override
    public @Nullable SaslMechanism getSaslMechanism(String[] offered) {
        return names.stream()
                .map(Logins::mechanism)
                .filter(mechanism -> List.of(offered).contains(mechanism.getName()))
                .findFirst()
                .orElse(null);
    }

    private static SaslMechanism mechanism(String name) {
        return switch (name) {
            case "plain" -> new PlainMechanism();
            case "amqplain" -> new AmqPlain();
            case "external" -> new ExternalMechanism();
            case "crdemo" -> new CRDemoMechanism();
            default -> throw new IllegalArgumentException("unknown login mechanism " + name);
        };
    }

    /** AMQPLAIN, whose response is a field table without its length. */
    private static final class AmqPlain implements SaslMechanism {
        @Override
        public String getName() {
            return "AMQPLAIN";
        }

        @Override
        public LongString handleChallenge(@Nullable LongString challenge, String user, String password) {
            byte[] table =
                    FieldTable.of(Map.of("LOGIN", user, "PASSWORD", password)).encoded();
            return LongStringHelper.asLongString(Arrays.copyOfRange(table, Integer.BYTES, table.length));
        }
    }
}
