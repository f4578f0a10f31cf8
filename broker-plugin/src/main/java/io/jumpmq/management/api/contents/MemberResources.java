package io.jumpmq.management.api.contents;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.MemberWeight;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.settings.Weights;
import io.jumpmq.broker.queue.stats.ElasticSnapshot;
import io.jumpmq.broker.queue.stats.TenantFigures;
import io.jumpmq.management.api.common.LeaderRequests;
import io.jumpmq.management.api.common.Listing;
import io.jumpmq.management.api.common.QueueSelection;
import io.jumpmq.management.api.connections.ClientLookup;
import io.jumpmq.management.api.rings.RingResources;
import io.jumpmq.management.api.status.Explanation;
import io.jumpmq.management.api.status.KeyChangeDocument;
import io.jumpmq.management.api.status.LateMessageDocument;
import io.jumpmq.management.api.status.ReportedWait;
import io.jumpmq.management.api.status.TenantDocuments;
import io.jumpmq.management.api.status.VerdictDocument;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.Fields;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.http.Routes;
import io.jumpmq.management.node.Node;
import io.jumpmq.security.Permission.Operation;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * {@code /queues/VHOST/NAME/members}: the members of an elastic queue. The node that leads the queue answers the read
 * requests.
 */
public final class MemberResources {
    private static final String MEMBERS = "/queues/{vhost}/{name}/members";

    /** The most members that a preview adds or removes. */
    private static final int MAX_STEPS = 1_000;

    private final Node node;
    private final LeaderRequests leaders;
    private final ClientLookup clients;

    private interface Question {
        Object answer(Call call, QueueRecord queue, ElasticSnapshot snapshot);
    }

    public MemberResources(Node node, LeaderRequests leaders, ClientLookup clients) {
        this.node = node;
        this.leaders = leaders;
        this.clients = clients;
    }

    public void addTo(Routes routes) {
        Function<Call, Answer> members = onLeader("members", this::members);
        routes.get(MEMBERS, call -> withConnections(call, members.apply(call)))
                .get(
                        MEMBERS + "/locate",
                        onLeader(
                                "members/locate",
                                (call, queue, now) -> MemberDocuments.location(
                                        TenantKeys.full(queue, RingResources.key(call), call.query("tenant")), now)))
                .ask(MEMBERS + "/preview", Call::visibleVhost, onLeader("members/preview", MemberResources::preview))
                .put(MEMBERS + "/weights", MemberResources::requireChangeable, MemberResources::setWeights);
    }

    private Function<Call, Answer> onLeader(String name, Question question) {
        Function<Call, Answer> anywhere =
                leaders.route(name, (call, queue) -> Answer.of(question.answer(call, queue, snapshot(call, queue))));
        return call -> {
            elasticQueue(call);
            return anywhere.apply(call);
        };
    }

    private Object members(Call call, QueueRecord queue, ElasticSnapshot now) {
        Map<String, @Nullable Object> document = MemberDocuments.members(node.name(), queue, now);
        Map<String, @Nullable Object> verdict = VerdictDocument.of(now);
        verdict.put("kind", VerdictDocument.kind(now.figures().verdict(), node, queue));
        Explanation.insteadOf(now.figures().verdict(), node, queue).ifPresent(state -> {
            verdict.put("summary", state.summary());
            verdict.put("advice", state.advice());
        });
        LateMessageDocument.addToVerdict(verdict, now.figures().verdict(), mayRead(call, queue));
        TenantFigures tenants = now.figures().tenants();
        if (tenants != null) {
            TenantDocuments.addToVerdict(verdict, now.figures().verdict(), tenants, mayRead(call, queue));
        }
        document.put("verdict", verdict);
        KeyChangeDocument.addTo(document, now.figures());
        ReportedWait.addRings(document, node.broker(), queue);
        return document;
    }

    /** Adds the members' connections to the leader's answer. */
    private Answer withConnections(Call call, Answer ofLeader) {
        Map<String, @Nullable Object> document = Listing.map(ofLeader.document());
        List<Map<String, @Nullable Object>> members = Listing.maps(document.get("members"));
        if (!members.isEmpty()) {
            members.forEach(clients.find(call, List.of())::addToMember);
        }
        VerdictDocument.nameConnection(Listing.map(document.get("verdict")), members);
        return Answer.of(document);
    }

    private ElasticSnapshot snapshot(Call call, QueueRecord queue) {
        ElasticSnapshot now = leaders.ask(queue, QueueLeader::snapshot);
        return mayRead(call, queue) ? now : now.withoutKeys();
    }

    private static boolean mayRead(Call call, QueueRecord queue) {
        return call.authorization(call.visibleVhost()).allows(Operation.READ, queue.name());
    }

    private static QueueRecord elasticQueue(Call call) {
        QueueRecord queue = QueueSelection.named(call);
        if (!queue.isElastic()) {
            throw HttpError.badRequest(queue + " is not an elastic queue");
        }
        return queue;
    }

    private static Object preview(Call call, QueueRecord queue, ElasticSnapshot now) {
        Fields body = call.json();
        long add = body.number("add", 0);
        Set<String> remove = removals(body);
        if (add < 0 || add > MAX_STEPS || remove.size() > MAX_STEPS) {
            throw HttpError.badRequest("a preview can add and remove from 0 to " + MAX_STEPS + " members");
        }
        List<MemberWeight> changes = weights(body.object("weights"));
        Map<String, Integer> weights = MemberWeight.applied(queue, changes);
        for (ElasticSnapshot.Member member : now.members()) {
            if (member.consumerWeight() > 0) {
                weights.putIfAbsent(member.id(), member.consumerWeight());
            }
        }
        try {
            return MemberDocuments.preview(now, now.preview((int) add, remove, weights), changes);
        } catch (IllegalArgumentException e) {
            throw HttpError.badRequest(e.getMessage() + " in " + queue);
        }
    }

    private static Set<String> removals(Fields body) {
        JsonNode given = body.node().path("remove");
        if (body.has("remove") && !(given.isArray() && given.valueStream().allMatch(JsonNode::isTextual))) {
            throw HttpError.badRequest("remove must be an array of member ids");
        }
        Set<String> ids = new LinkedHashSet<>();
        given.forEach(id -> ids.add(id.textValue()));
        return ids;
    }

    /**
     * Requires read and write permission on the queue. This mirrors a change of a ring's weights, which needs read
     * permission on the exchange and write permission on its destinations.
     */
    private static void requireChangeable(Call call) {
        VirtualHost vhost = call.vhost();
        call.require(vhost, Operation.READ, "queue", call.at("name"));
        call.require(vhost, Operation.WRITE, "queue", call.at("name"));
    }

    private static Answer setWeights(Call call) {
        QueueRecord queue = elasticQueue(call).requireAccess(call.operator());
        List<MemberWeight> weights = weights(call.json().object("weights"));
        if (weights.isEmpty()) {
            throw HttpError.badRequest("missing weights: send {\"weights\": {\"MEMBER\": 2}}");
        }
        call.carryOut(new Command.SetMemberWeights(queue.vhost(), queue.name(), weights));
        return Answer.done();
    }

    /**
     * Reads weights by member id; null removes a member's weight. Weight 0 is refused, so that it is not confused with
     * a ring's weight 0, which gives a destination no keys.
     */
    public static List<MemberWeight> weights(Fields byMember) {
        List<MemberWeight> all = new ArrayList<>();
        for (Map.Entry<String, JsonNode> entry : byMember.node().properties()) {
            JsonNode weight = entry.getValue();
            OptionalInt parsed = weight.isNull() ? OptionalInt.of(MemberWeight.UNSET) : parse(weight);
            all.add(new MemberWeight(
                    entry.getKey(),
                    parsed.orElseThrow(() -> HttpError.badRequest("the weight of member '" + entry.getKey()
                            + "' must be " + Weights.RANGE + ", or null to remove it"))));
        }
        return all;
    }

    private static OptionalInt parse(JsonNode weight) {
        boolean isFinite = weight.isNumber() && Double.isFinite(weight.doubleValue());
        return isFinite ? Weights.of(weight.decimalValue()) : OptionalInt.empty();
    }
}
