package io.jumpmq.management.api.contents;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.TenantOverride;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.queue.settings.TenantSettings;
import io.jumpmq.broker.queue.stats.TenantFigures.Backlog;
import io.jumpmq.broker.queue.stats.TenantListing;
import io.jumpmq.management.api.common.LeaderRequests;
import io.jumpmq.management.api.common.QueueSelection;
import io.jumpmq.management.api.queues.PauseResources;
import io.jumpmq.management.api.status.TenantDocuments;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.Fields;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.http.Routes;
import io.jumpmq.management.node.Node;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiFunction;

/** {@code /queues/VHOST/NAME/tenants}: lists, overrides, pauses and resumes the tenants of an elastic queue. */
public final class TenantResources {
    static final String TENANTS = "/queues/{vhost}/{name}/tenants";
    private static final String LISTING = "tenants";
    private static final String END_BACK_OFF = "tenants/end-back-off";
    private static final int DEFAULT_COUNT = 20;
    private static final int MAX_COUNT = 1_000;

    private final Node node;
    private final LeaderRequests leaders;

    public TenantResources(Node node, LeaderRequests leaders) {
        this.node = node;
        this.leaders = leaders;
    }

    public void addTo(Routes routes) {
        leaders.route(END_BACK_OFF, this::endBackOff);
        routes.get(TENANTS, leaders.route(LISTING, this::list))
                .put(TENANTS + "/overrides", QueueSelection::requireChangeable, this::override)
                .post(TENANTS + "/pause", QueueSelection::requireChangeable, this::pause)
                .post(TENANTS + "/resume", QueueSelection::requireChangeable, this::resume);
    }

    /** Lists one tenant, or else the largest backlogs and all tenants with an override or a pause. */
    private Answer list(Call call, QueueRecord queue) {
        QueueSelection.requireReadable(call);
        TenantSettings settings = TenantOverride.requireTenants(queue);
        Map<String, Map<String, Object>> overrides = TenantFields.overridesOf(queue);
        long now = node.clock().wallMillis();
        String only = call.query("tenant");
        int count = only != null ? 0 : (int) call.number("count", DEFAULT_COUNT, 1, MAX_COUNT);
        List<String> named = only != null
                ? List.of(TenantFields.name(only))
                : settings.overridden().keySet().stream()
                        .filter(name -> overrides.containsKey(name)
                                || settings.rulesOf(name).pausedUntilMillis() > now)
                        .sorted()
                        .toList();
        TenantListing listing = leaders.ask(queue, (leader, loop, reply) -> leader.tenants(loop, count, named, reply));
        Map<String, Backlog> rows = new LinkedHashMap<>();
        listing.backlogs().forEach(backlog -> rows.put(backlog.tenant(), backlog));
        named.forEach(name -> rows.putIfAbsent(name, new Backlog(name, 0, 0, 0, 0, 0, 0, null)));
        Map<String, Object> map = new LinkedHashMap<>();
        map.put("total", listing.figures().total());
        map.put("held_back", listing.figures().heldBack());
        map.put("defaults", TenantDocuments.defaults(settings.defaults()));
        map.put(
                "tenants",
                rows.values().stream()
                        .map(row -> TenantDocuments.tenant(
                                row,
                                settings.rulesOf(row.tenant()),
                                overrides.getOrDefault(row.tenant(), Map.of()),
                                now))
                        .toList());
        return Answer.of(map);
    }

    private Answer override(Call call) {
        List<TenantOverride> overrides =
                TenantFields.overrides(call.json().only("overrides").object("overrides"));
        if (overrides.isEmpty()) {
            throw HttpError.badRequest("missing overrides: send {\"overrides\": {\"TENANT\": {\"weight\": 2}}}");
        }
        carryOut(call, overrides);
        return Answer.done();
    }

    private Answer pause(Call call) {
        Fields body = call.json().only("tenant", PauseResources.DURATION);
        long millis = PauseResources.durationMillis(body);
        long until = millis == Long.MAX_VALUE ? millis : leaders.wallMillis(call) + millis;
        carryOut(
                call,
                List.of(new TenantOverride(
                        TenantFields.required(body), TenantOverride.Rule.PAUSE, Long.toString(until))));
        return Answer.done();
    }

    private Answer resume(Call call) {
        String tenant = TenantFields.required(call.json().only("tenant"));
        TenantSettings before = TenantOverride.requireTenants(QueueSelection.named(call));
        boolean wasPaused = before.rulesOf(tenant).pausedUntilMillis() > nowOfPauses(call);
        List<TenantOverride> resumed =
                List.of(new TenantOverride(tenant, TenantOverride.Rule.PAUSE, TenantOverride.UNSET));
        carryOut(call, resumed, END_BACK_OFF, this::endBackOff, tenant);
        return Answer.of(Map.of("was_paused", wasPaused));
    }

    /**
     * The time by which the queue's pauses end. Only a pause with an end needs the leader's clock, so an unreachable leader
     * does not delay the storing of other changes.
     */
    private long nowOfPauses(Call call) {
        boolean hasEnd = QueueSelection.named(call).tenantOverrides().stream()
                .anyMatch(one ->
                        one.rule() == TenantOverride.Rule.PAUSE && Long.parseLong(one.value()) != Long.MAX_VALUE);
        return hasEnd ? leaders.wallMillis(call) : node.clock().wallMillis();
    }

    private Answer endBackOff(Call call, QueueRecord queue) {
        String tenant = Objects.requireNonNull(call.query("tenant"));
        leaders.<QueueReply.Done>ask(queue, (leader, loop, reply) -> leader.endBackOff(loop, tenant, reply));
        return Answer.done();
    }

    /** The listing of one tenant is the cheapest request that every leader with tenants answers. */
    private void carryOut(Call call, List<TenantOverride> overrides) {
        carryOut(call, overrides, LISTING, this::list, "");
    }

    /**
     * Stores overrides in the catalog, and waits until the queue's leader has applied them.
     *
     * @param route the request about a tenant that the leader then answers
     */
    private void carryOut(
            Call call,
            List<TenantOverride> overrides,
            String route,
            BiFunction<Call, QueueRecord, Answer> handler,
            String tenant) {

        QueueRecord queue = QueueSelection.named(call);
        Command command = new Command.OverrideTenants(queue.vhost(), queue.name(), overrides, nowOfPauses(call));
        leaders.carryOut(
                command, route, handler, call.withoutQuery().withoutBody().asking(Map.of("tenant", tenant)));
        call.awaitAllIfAsked(); // This comes last, or its 202 would hide a leader that is down.
    }
}
