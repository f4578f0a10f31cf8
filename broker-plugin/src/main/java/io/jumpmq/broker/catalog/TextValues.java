package io.jumpmq.broker.catalog;

import io.jumpmq.value.FieldTable;
import io.jumpmq.value.LongString;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Reads booleans and integers that arrive as text, as from annotations, connection strings and Terraform. */
public final class TextValues {
    private static final Pattern INTEGER = Pattern.compile("-?[0-9]{1,18}");

    private TextValues() {}

    /**
     * Converts the booleans and numbers that a queue's declaration gives as text, apart from the options, whose parsers read
     * text. A redeclaration of a plain queue whose stored {@code x-elastic} was ignored keeps its elastic arguments, so that
     * they still match.
     */
    public static Command.DeclareQueue typed(Command.DeclareQueue declare, Catalog catalog) {
        if (!catalog.cluster().has(CatalogFeature.QUEUE_CHANGES)) {
            return declare;
        }
        FieldTable arguments = declare.arguments();
        String elastic = QueueSetting.ELASTIC.argument();
        VirtualHost vhost = catalog.vhost(declare.vhost());
        QueueRecord existing = vhost == null ? null : vhost.queue(declare.name());
        boolean isIgnored = existing != null
                && !existing.isElastic()
                && Inequivalence.same(arguments, existing.arguments(), elastic);
        return declare.with(
                typed(arguments, !isIgnored && (arguments.has(elastic) || QueueArguments.hasElasticType(arguments))));
    }

    /**
     * Converts the numbers and booleans that are given as text.
     *
     * @param withElastic whether to convert the arguments of elastic queues too
     */
    public static FieldTable typed(FieldTable arguments, boolean withElastic) {
        FieldTable typed = arguments;
        for (QueueSetting setting : QueueSetting.values()) {
            boolean isConverted = setting == QueueSetting.DELIVERY_LIMIT
                    || (withElastic
                            && setting.rule().repeat() == SettingRule.Repeat.WITH_ELASTIC
                            && setting.rule().values().kind() != SettingValues.Kind.TEXT);
            if (isConverted && arguments.get(setting.argument()) instanceof LongString text) {
                typed = typed.with(setting.argument(), parse(text));
            }
        }
        return typed;
    }

    /** The arguments that a conversion has changed, as they were given. */
    public static FieldTable converted(FieldTable given, FieldTable typed) {
        Map<String, @Nullable Object> texts = new TreeMap<>(given.toMap());
        texts.entrySet()
                .removeIf(one ->
                        !(one.getValue() instanceof LongString) || typed.get(one.getKey()) instanceof LongString);
        return FieldTable.of(texts);
    }

    /** Returns the boolean or integer that a text spells. Any other value is returned unchanged. */
    public static Object parse(Object value) {
        String text = value instanceof LongString || value instanceof String ? value.toString() : "";
        if (text.equalsIgnoreCase("true") || text.equalsIgnoreCase("false")) {
            return Boolean.valueOf(text);
        }
        return INTEGER.matcher(text).matches() ? Long.valueOf(text) : value;
    }
}
