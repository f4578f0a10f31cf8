package io.jumpmq.session.amqp10.management;

import static io.jumpmq.session.amqp10.management.ManagementNode.ARGUMENTS;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.session.amqp10.types.MapSection;
import io.jumpmq.session.amqp10.types.MapWriter;
import io.jumpmq.session.amqp10.types.Percent;
import io.jumpmq.session.amqp10.types.TypeCode;
import io.jumpmq.session.amqp10.types.ValueWriter;
import io.jumpmq.value.FieldTable;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Handles the management node's requests on bindings. A binding is identified by its source, destination, key and a
 * hash of its arguments.
 */
final class ManagementBindings {
    private static final String SOURCE = "source";
    private static final String KEY = "binding_key";
    private static final String TO_QUEUE = "destination_queue";
    private static final String TO_EXCHANGE = "destination_exchange";

    private final ManagementNode node;

    ManagementBindings(ManagementNode node) {
        this.node = node;
    }

    void bind(ManagementRequest request, ManagementAnswer answer) {
        request.requireFields(Set.of(SOURCE, TO_QUEUE, TO_EXCHANGE, KEY, ARGUMENTS));
        FieldTable body = request.body();
        Ends ends = Ends.of(body.text(SOURCE), body.text(TO_QUEUE), body.text(TO_EXCHANGE), body.text(KEY));
        node.authorization().requireBinding(ends.source, ends.kind, ends.destination, ends.key);
        Command bind = new Command.Bind(
                node.vhost().name(),
                ends.source,
                ends.kind,
                ends.destination,
                ends.key,
                request.field(ARGUMENTS, FieldTable.class, FieldTable.EMPTY),
                node.context().id());
        node.change(bind, ManagementAnswer.BAD_REQUEST, answer, outcome -> answer.done());
    }

    /**
     * Removes a binding if it exists. {@code location} is the path segment that identifies it, such as {@code
     * src=e;dstq=q;key=k;args=}.
     */
    void unbind(String location, ManagementAnswer answer) {
        Map<String, String> parts = new HashMap<>();
        for (String part : location.split(";", -1)) {
            int equals = part.indexOf('=');
            if (equals >= 0) {
                parts.put(part.substring(0, equals), ManagementRequest.decoded(part.substring(equals + 1)));
            }
        }
        Ends ends = Ends.of(parts.get("src"), parts.get("dstq"), parts.get("dste"), parts.get("key"));
        requireVisible(ends);
        node.afterCatchingUp(answer, () -> unbindIfFound(ends, parts.get("args"), answer));
    }

    private void unbindIfFound(Ends ends, @Nullable String argumentsHash, ManagementAnswer answer) {
        find(ends, answer, bindings -> {
            for (Change.BindingAdded binding : bindings) {
                if (hash(binding.arguments()).equals(argumentsHash)) {
                    unbind(binding, answer);
                    return;
                }
            }
            answer.done();
        });
    }

    private void unbind(Change.BindingAdded binding, ManagementAnswer answer) {
        Command unbind = new Command.Unbind(
                binding.vhost(),
                binding.source(),
                binding.kind(),
                binding.destination(),
                binding.key(),
                binding.arguments(),
                node.context().id());
        node.change(unbind, ManagementAnswer.BAD_REQUEST, answer, outcome -> answer.done());
    }

    void list(Map<String, String> parameters, ManagementAnswer answer) {
        Ends ends =
                Ends.of(parameters.get("src"), parameters.get("dstq"), parameters.get("dste"), parameters.get("key"));
        requireVisible(ends);
        find(
                ends,
                answer,
                bindings -> answer.send(ManagementAnswer.OK, out -> {
                    int list = ValueWriter.begin(out, TypeCode.LIST32);
                    bindings.forEach(binding -> write(binding, out));
                    ValueWriter.end(out, list, bindings.size());
                }));
    }

    private static void write(Change.BindingAdded binding, ByteBuf out) {
        boolean toQueue = binding.kind() == DestinationKind.QUEUE;
        MapSection map = new MapSection();
        ValueWriter.string(map.string(SOURCE), binding.source());
        ValueWriter.string(map.string(toQueue ? TO_QUEUE : TO_EXCHANGE), binding.destination());
        ValueWriter.string(map.string(KEY), binding.key());
        MapWriter.map(binding.arguments(), map.string(ARGUMENTS));
        ValueWriter.string(
                map.string("location"),
                "/bindings/src=" + Percent.encode(binding.source())
                        + (toQueue ? ";dstq=" : ";dste=") + Percent.encode(binding.destination())
                        + ";key=" + Percent.encode(binding.key())
                        + ";args=" + hash(binding.arguments()));
        map.write(out);
    }

    /** A hash that identifies a binding's arguments; empty if there are none. */
    private static String hash(FieldTable arguments) {
        if (arguments.isEmpty()) {
            return "";
        }
        CRC32C hash = new CRC32C();
        hash.update(arguments.encoded());
        byte[] bytes =
                ByteBuffer.allocate(Integer.BYTES).putInt((int) hash.getValue()).array();
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
    }

    private void requireVisible(Ends ends) {
        node.authorization().requireUnbinding(ends.source, ends.kind, ends.destination, ends.key);
    }

    /**
     * Finds the matching bindings on the catalog's loop, the only one that may read them. They include those that wait
     * for the end of their queue's retirement.
     */
    private void find(Ends ends, ManagementAnswer answer, Consumer<List<Change.BindingAdded>> then) {
        VirtualHost vhost = node.vhost();
        node.context()
                .broker()
                .commands()
                .look(
                        node.context().loop(),
                        catalog -> Stream.of(
                                        catalog.bindings(vhost),
                                        vhost.retirements().deferredBindings(vhost.name()))
                                .flatMap(List::stream)
                                .filter(ends::isOf)
                                .toList(),
                        node.awaiting(answer, then::accept));
    }

    /** The source, destination and key of a binding. Several bindings with different arguments may share them. */
    private record Ends(String source, DestinationKind kind, String destination, String key) {
        /**
         * Validates the names from a request.
         *
         * @throws ManagementException if a name is missing or invalid
         */
        static Ends of(
                @Nullable String source, @Nullable String queue, @Nullable String exchange, @Nullable String key) {
            if (source == null || key == null || (queue == null) == (exchange == null)) {
                throw new ManagementException(
                        ManagementAnswer.BAD_REQUEST,
                        "a binding requires a source, a binding key, and either a destination queue or a destination exchange");
            }
            return new Ends(
                    ManagementNode.requireNamed(source),
                    queue == null ? DestinationKind.EXCHANGE : DestinationKind.QUEUE,
                    queue == null
                            ? ManagementNode.requireNamed(String.valueOf(exchange))
                            : ManagementNode.requireName(queue),
                    ManagementNode.requireShort(key));
        }

        boolean isOf(Change.BindingAdded binding) {
            return binding.source().equals(source)
                    && binding.kind() == kind
                    && binding.destination().equals(destination)
                    && binding.key().equals(key);
        }
    }
}
