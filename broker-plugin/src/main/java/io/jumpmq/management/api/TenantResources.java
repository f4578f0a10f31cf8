package io.jumpmq.management.api;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.TenantOverride;
import io.jumpmq.broker.queue.settings.TenantSettings;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.Fields;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.http.Routes;
import io.jumpmq.management.node.Node;
import java.util.List;
import java.util.Map;

/** {@code /queues/VHOST/NAME/tenants}: overrides, pauses and resumes the tenants of an elastic queue. */
final class TenantResources {
    static final String TENANTS = "/queues/{vhost}/{name}/tenants";

    private final Node node;
    private final LeaderRequests leaders;

    TenantResources(Node node, LeaderRequests leaders) {
        this.node = node;
        this.leaders = leaders;
    }

    void addTo(Routes routes) {
        routes.put(TENANTS + "/overrides", QueueSelection::requireChangeable, this::override)
                .post(TENANTS + "/pause", QueueSelection::requireChangeable, this::pause)
                .post(TENANTS + "/resume", QueueSelection::requireChangeable, this::resume);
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
        long until = millis == Long.MAX_VALUE ? millis : node.clock().nowMillis() + millis;
        carryOut(
                call,
                List.of(new TenantOverride(
                        TenantFields.required(body), TenantOverride.Rule.PAUSE, Long.toString(until))));
        return Answer.done();
    }

    private Answer resume(Call call) {
        String tenant = TenantFields.required(call.json().only("tenant"));
        TenantSettings before = TenantOverride.requireTenants(QueueSelection.named(call));
        boolean wasPaused =
                before.rulesOf(tenant).pausedUntilMillis() > node.clock().nowMillis();
        carryOut(call, List.of(new TenantOverride(tenant, TenantOverride.Rule.PAUSE, TenantOverride.UNSET)));
        return Answer.of(Map.of("was_paused", wasPaused));
    }

    /** A router must check the upgrade itself, because an older node could not even read its command. */
    private void carryOut(Call call, List<TenantOverride> overrides) {
        leaders.requireUpgraded("overriding or pausing a tenant");
        QueueRecord queue = QueueSelection.named(call);
        call.carryOut(new Command.OverrideTenants(
                queue.vhost(), queue.name(), overrides, node.clock().nowMillis()));
    }
}
