package io.jumpmq.broker.exchange;

import io.jumpmq.plugin.Binding;
import io.jumpmq.plugin.Destination;
import io.jumpmq.plugin.ExchangeType;
import io.jumpmq.plugin.NewExchange;
import io.jumpmq.plugin.PublishedMessage;
import io.jumpmq.plugin.RefusedException;
import io.jumpmq.plugin.Router;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Routes to all destinations whose binding arguments match the message's headers. */
public final class HeadersExchange implements ExchangeType {
    private static final String MATCH = "x-match";

    @Override
    public String name() {
        return "headers";
    }

    @Override
    public String description() {
        return "AMQP headers exchange";
    }

    @Override
    public Router create(NewExchange exchange) {
        return new HeadersRouter();
    }

    private static final class HeadersRouter implements KeylessRouter {
        private final HeadersIndex index = new HeadersIndex();

        @Override
        public void validate(Binding binding) {
            Map<String, @Nullable Object> arguments = binding.arguments();
            Object match = arguments.get(MATCH);
            if (arguments.containsKey(MATCH) && !(match instanceof String)) {
                throw new RefusedException("Invalid x-match field type " + typeOf(match) + " (value "
                        + (match == null ? "undefined" : match) + "); expected longstr");
            }
            if (match != null && !isKnown(match.toString())) {
                throw new RefusedException("Invalid x-match field value <<\"" + match + "\">>; expected all, any, "
                        + "all-with-x, or any-with-x");
            }
        }

        private static String typeOf(@Nullable Object value) {
            if (value == null) {
                return "void";
            }
            return value instanceof Integer
                    ? "signedint"
                    : value.getClass().getSimpleName().toLowerCase(Locale.ROOT);
        }

        private static boolean isKnown(String match) {
            return switch (match) {
                case "all", "any", "all-with-x", "any-with-x" -> true;
                default -> false;
            };
        }

        @Override
        public void bind(Binding binding) {
            rules(binding).forEach(rule -> index.add(binding, rule));
        }

        @Override
        public void unbind(Binding binding) {
            rules(binding).forEach(rule -> index.remove(binding, rule));
        }

        /** The binding matches a message that meets all conditions of at least one of these lists. */
        private static List<List<HeaderCondition>> rules(Binding binding) {
            Map<String, @Nullable Object> arguments = binding.arguments();
            String match = Objects.toString(arguments.get(MATCH), "all");
            boolean withX = match.endsWith("-with-x");
            List<HeaderCondition> conditions = new ArrayList<>();
            arguments.forEach((name, value) -> {
                if (!name.equals(MATCH) && (withX || !name.startsWith("x-"))) {
                    conditions.add(new HeaderCondition(name, value));
                }
            });
            return match.startsWith("all")
                    ? List.of(conditions)
                    : conditions.stream().map(List::of).toList();
        }

        @Override
        public void route(PublishedMessage message, byte[] routingKey, Consumer<Destination> found) {
            index.match(message.headers(), found);
        }
    }
}
