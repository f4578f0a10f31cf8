package io.jumpmq.cli.ring;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.jumpmq.broker.queue.settings.Weights;
import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.common.ExitCodes;
import io.jumpmq.cli.common.Json;
import io.jumpmq.cli.common.Keys;
import io.jumpmq.cli.common.OutputOptions;
import io.jumpmq.cli.common.OutputOptions.Style;
import io.jumpmq.cli.common.UsageException;
import java.io.IOException;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * {@code jumpmq queues members | locate | preview | set}: the commands that show and change how an elastic queue
 * spreads its keys. Their options and output follow {@code jumpmq ring}, not rabbitmq-queues.
 */
public final class ElasticCommands {
    private ElasticCommands() {}

    /** Formats documents as the other verbs of {@code jumpmq queues} do, with a column for each of these fields. */
    public interface Tables {
        String format(List<String> columns, Iterable<JsonNode> documents, Style style, boolean headers);
    }

    /** Adds these commands to {@code jumpmq queues}. */
    public static CommandLine addTo(CommandLine queues, Console console, Tables tables) {
        return queues.addSubcommand(new Members(console, tables))
                .addSubcommand(new Locate(console, tables))
                .addSubcommand(new Preview(console, tables))
                .addSubcommand(new SetWeights(console, tables));
    }

    /** A command about one elastic queue. */
    @Command(mixinStandardHelpOptions = true)
    private abstract static class OfQueue implements Callable<Integer> {
        final Console console;

        @Spec
        private @Nullable CommandSpec spec;

        @Parameters(index = "0", paramLabel = "QUEUE", description = "An elastic queue.")
        private String name = "";

        @Mixin
        private final BrokerOptions broker = new BrokerOptions();

        @Mixin
        private final OutputOptions output = new OutputOptions();

        private final Tables tables;

        OfQueue(Console console, Tables tables) {
            this.console = console;
            this.tables = tables;
        }

        Style style(Style byDefault) {
            return output.style(byDefault);
        }

        void printRows(List<String> columns, Iterable<JsonNode> documents, Style style) {
            console.print(tables.format(columns, documents, style, output.hasHeaders()));
        }

        /**
         * Prints the document as JSON or as the text report. In the other output styles, prints a row for each of the
         * queue's members.
         */
        void print(JsonNode document, Supplier<String> report, List<String> columns) {
            Style style = style(Style.text);
            switch (style) {
                case json -> console.print(Json.pretty(document));
                case text -> console.print(report.get());
                default -> printRows(columns, document.path("members"), style);
            }
        }

        abstract int run(LiveElasticQueue queue) throws IOException;

        @Override
        public final Integer call() throws IOException {
            CommandSpec command = RingArguments.given(spec);
            RingArguments.refuseEarlyOptions(command);
            return run(broker.elasticQueue(name));
        }
    }

    @Command(
            name = "members",
            description = {
                "Shows the members (consumers) of an elastic queue, with their shares of the keys and their backlogs.",
                "Also lists the buckets that are waiting to pass to another consumer, and the buckets with the largest backlogs."
            })
    private static final class Members extends OfQueue {
        Members(Console console, Tables tables) {
            super(console, tables);
        }

        @Override
        int run(LiveElasticQueue queue) {
            JsonNode members = queue.members();
            print(
                    members,
                    () -> ElasticReport.members(members)
                            + ElasticReport.connection(members, queue::connectionsOf)
                            + ElasticReport.stuckKeys(queue.stuckKeys()),
                    List.of(
                            "id",
                            "state",
                            "weight",
                            "messages_ready",
                            "messages_unacknowledged",
                            "oldest_milliseconds",
                            "load",
                            "target_load",
                            "share",
                            "client_name",
                            "peer_address"));
            return ExitCodes.OK;
        }
    }

    @Command(
            name = "locate",
            description = {
                "Prints the bucket, owner, holder and backlog of each key in an elastic queue.",
                "The owner is the member to which the bucket is assigned."
                        + " The holder is the consumer that has the bucket's unacknowledged deliveries."
                        + " Without --format, each line is key<TAB>bucket<TAB>owner<TAB>holder<TAB>backlog, where the backlog counts the bucket's ready messages."
                        + " If there is no owner or holder, that field is empty.",
                "Give the keys as arguments, in UTF-8. If you give none, each line of standard input is a key."
            })
    private static final class Locate extends OfQueue {
        @Option(names = "--hex", description = "Read keys as hexadecimal bytes.")
        private boolean hex;

        @Parameters(index = "1..*", paramLabel = "KEY", description = "The keys.")
        private List<String> keys = List.of();

        Locate(Console console, Tables tables) {
            super(console, tables);
        }

        @Override
        int run(LiveElasticQueue queue) throws IOException {
            Style style = style(Style.table);
            List<JsonNode> rows = new ArrayList<>();
            Keys.Taker printer = (bytes, offset, length) -> {
                byte[] key = Arrays.copyOfRange(bytes, offset, offset + length);
                String shown = hex ? HexFormat.of().formatHex(key) : new String(key, UTF_8);
                if (style == Style.table) {
                    console.print(ElasticReport.location(shown, queue.locate(key)));
                } else {
                    rows.add(queue.locate(key).<ObjectNode>deepCopy().put("key", shown));
                }
            };
            Keys.Taker taker = hex ? Keys.decodingHex(printer) : printer;
            if (keys.isEmpty()) {
                Keys.read(console.in(), taker).forEach(console::complain);
            } else {
                Keys.of(keys, taker);
            }
            printRows(List.of("key", "bucket", "owner", "holder", "messages_ready"), rows, style);
            return ExitCodes.OK;
        }
    }

    /** A command that shows which keys a change of weights moves. */
    private abstract static class OfWeights extends OfQueue {
        @Option(
                names = "--unset",
                paramLabel = "ID",
                description = "Let this member use its consumer's x-weight again. May be repeated.")
        private List<String> unset = List.of();

        OfWeights(Console console, Tables tables) {
            super(console, tables);
        }

        /** The weights by member; null removes one. */
        Map<String, @Nullable Number> weights(List<String> pairs) {
            Map<String, @Nullable Number> weights =
                    new LinkedHashMap<>(RingArguments.weights(pairs, OfWeights::weight));
            for (String member : unset) {
                if (weights.put(member, null) != null) {
                    throw new UsageException("both a weight and --unset given for " + member);
                }
            }
            return weights;
        }

        private static Number weight(String member, String text) {
            OptionalInt weight =
                    text.matches("[0-9]{0,9}\\.?[0-9]{1,9}") ? Weights.of(new BigDecimal(text)) : OptionalInt.empty();
            return Weights.valueOf(weight.orElseThrow(() -> new UsageException(
                    "the weight of " + member + " must be " + Weights.RANGE + ", not '" + text + "'")));
        }

        void print(JsonNode preview) {
            print(
                    preview,
                    () -> ElasticReport.preview(preview),
                    List.of("id", "weight_before", "weight_after", "share_before", "share_after"));
        }
    }

    @Command(
            name = "preview",
            description =
                    "Shows the share of keys and the backlog that would move if members of an elastic queue joined, left or had other weights. Changes nothing.")
    private static final class Preview extends OfWeights {
        @Option(names = "--add", paramLabel = "N", description = "The number of members that join, with weight 1.")
        private int add;

        @Option(names = "--remove", paramLabel = "ID", description = "A member that leaves. May be repeated.")
        private List<String> remove = List.of();

        @Option(names = "--set", paramLabel = "ID=WEIGHT", description = "A member's new weight. May be repeated.")
        private List<String> pairs = List.of();

        Preview(Console console, Tables tables) {
            super(console, tables);
        }

        @Override
        int run(LiveElasticQueue queue) {
            Map<String, @Nullable Number> weights = weights(pairs);
            if (add < 0) {
                throw new UsageException("--add must not be negative");
            } else if (add == 0 && remove.isEmpty() && weights.isEmpty()) {
                throw new UsageException("no change given; use --add, --remove, --set or --unset");
            }
            print(queue.preview(add, remove, weights));
            return ExitCodes.OK;
        }
    }

    @Command(
            name = "set",
            description = {
                "Sets the weights of an elastic queue's members, and shows the share of keys that moves.",
                "These weights override each consumer's x-weight until you remove them with --unset."
            })
    private static final class SetWeights extends OfWeights {
        @Parameters(
                index = "1..*",
                paramLabel = "ID=WEIGHT",
                description = "A member's x-member-id and its new weight.")
        private List<String> pairs = List.of();

        @Option(names = "--dry-run", description = "Show the effect without changing anything.")
        private boolean dryRun;

        @Mixin
        private final MoveConsent consent = new MoveConsent();

        SetWeights(Console console, Tables tables) {
            super(console, tables);
        }

        @Override
        int run(LiveElasticQueue queue) {
            Map<String, @Nullable Number> weights = weights(pairs);
            if (weights.isEmpty()) {
                throw new UsageException("no weights given; add at least one ID=WEIGHT or --unset ID");
            }
            JsonNode preview = queue.preview(0, List.of(), weights);
            print(preview);
            if (dryRun) {
                return ExitCodes.OK;
            } else if (!consent.given(
                    console,
                    preview.path("moved").asDouble(),
                    MovedTraffic.of(preview),
                    () -> MovedTraffic.of(preview))) {
                return ExitCodes.NO;
            }
            queue.set(weights);
            if (style(Style.text) == Style.text) {
                console.print("Done.\n");
            }
            return ExitCodes.OK;
        }
    }
}
