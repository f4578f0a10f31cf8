package io.jumpmq.management.api.rings;

import io.jumpmq.broker.catalog.Author;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.RingWeight;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.catalog.log.Authors;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.management.api.common.Documents;
import io.jumpmq.management.http.Fields;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.ring.Ring;
import io.jumpmq.ring.RingState;
import io.jumpmq.value.ShortString;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Converts the authors of a ring's weights to and from the field {@code authors} of a ring in exported definitions. */
public final class AuthorDocuments {
    private static final String FIELD = "authors";

    /** An entry of that field. */
    public record Entry(Command.Weight weight, Author author) {}

    private AuthorDocuments() {}

    /**
     * Adds the weights that operators and retirements have set and that the exported ring still has, if there are any. The
     * author of every other weight will be the export itself.
     */
    public static Map<String, @Nullable Object> addTo(
            Map<String, @Nullable Object> ring, VirtualHost vhost, String exchange, RingState<RingMember> exported) {
        Map<List<Object>, Integer> weights = new HashMap<>();
        exported.weights()
                .forEach((member, weight) -> weights.put(
                        List.of(
                                DestinationKind.of(member.destination()),
                                member.destination().name()),
                        weight));
        List<Map<String, Object>> authors = vhost.ringWeights().of(exchange).stream()
                .filter(set -> set.isRetiredByBroker() || isByNamedOperator(set))
                .filter(set -> set.weight() == weights.getOrDefault(List.of(set.kind(), set.destination()), 0))
                .map(AuthorDocuments::document)
                .toList();
        if (!authors.isEmpty()) {
            ring.put(FIELD, authors);
        }
        return ring;
    }

    private static boolean isByNamedOperator(RingWeight set) {
        return set.author().role() == Author.Role.OPERATOR
                && !set.author().name().isEmpty();
    }

    private static Map<String, Object> document(RingWeight set) {
        Map<String, Object> map = new LinkedHashMap<>();
        map.put("destination", set.destination());
        map.put("destination_type", Documents.kind(set.kind()));
        map.put("weight", set.weight());
        map.put("author", set.author().name());
        return map;
    }

    /**
     * Reads a ring's field.
     *
     * @throws HttpError if an entry is invalid
     */
    public static List<Entry> read(Fields ring) {
        return ring.objects(FIELD).stream().map(AuthorDocuments::entry).toList();
    }

    private static Entry entry(Fields fields) {
        String destination = fields.requiredText("destination");
        String type = fields.text("destination_type", "queue");
        long weight = fields.number("weight", -1);
        String author = fields.requiredText("author");
        if (!type.equals("queue") && !type.equals("exchange")) {
            throw HttpError.badRequest(FIELD + ": destination_type must be queue or exchange, not '" + type + "'");
        } else if (weight < 0 || weight > Ring.MAX_WEIGHT) {
            throw HttpError.badRequest(FIELD + ": each entry needs a weight from 0 to " + Ring.MAX_WEIGHT);
        } else if (!ShortString.fits(destination)) {
            throw HttpError.badRequest(
                    FIELD + ": a destination must not be longer than " + ShortString.MAX_BYTES + " bytes");
        }
        DestinationKind kind = type.equals("queue") ? DestinationKind.QUEUE : DestinationKind.EXCHANGE;
        return new Entry(new Command.Weight(kind, destination, (int) weight), Authors.of(author));
    }
}
