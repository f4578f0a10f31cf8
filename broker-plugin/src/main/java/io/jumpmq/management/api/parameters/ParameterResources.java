package io.jumpmq.management.api.parameters;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.VhostLimits;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.management.api.common.Listing;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.Fields;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.http.Routes;
import io.jumpmq.management.node.Node;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** {@code /parameters}: shovels, and the limits and operator policies that also have paths of their own. */
public final class ParameterResources {
    private final ShovelParameters shovels;

    public ParameterResources(Node node) {
        this.shovels = new ShovelParameters(node);
    }

    public void addTo(Routes routes) {
        String one = "/parameters/{component}/{vhost}/{name}";
        routes.get("/parameters", call -> list(call, ManagedVhosts.all(call), parameter -> true))
                .get("/parameters/{component}", call -> list(call, ManagedVhosts.all(call), is(call, "component")))
                .get(
                        "/parameters/{component}/{vhost}",
                        call -> list(call, List.of(ManagedVhosts.require(call)), is(call, "component")))
                .get(one, call -> Listing.of(call, one(call)))
                .put(one, ParameterResources::requireChanger, this::put)
                .delete(one, this::delete);
    }

    private static Predicate<Map<String, @Nullable Object>> is(Call call, String field) {
        return parameter -> call.at(field).equals(parameter.get(field));
    }

    private static boolean isShovel(Call call) {
        return call.at("component").equals(RuntimeParameters.SHOVEL);
    }

    private static void requireChanger(Call call) {
        if (isShovel(call)) {
            ManagedVhosts.requireChangeable(call);
        } else {
            call.requireAdministrator();
        }
    }

    private static Answer list(Call call, List<VirtualHost> vhosts, Predicate<Map<String, @Nullable Object>> which) {
        call.requirePolicymaker();
        return Listing.of(
                call,
                vhosts.stream()
                        .flatMap(vhost -> RuntimeParameters.of(vhost).stream())
                        .filter(which)
                        .toList(),
                parameter -> String.valueOf(parameter.get("name")),
                parameter -> parameter);
    }

    private static Map<String, @Nullable Object> one(Call call) {
        call.requirePolicymaker();
        return RuntimeParameters.of(ManagedVhosts.require(call)).stream()
                .filter(is(call, "component").and(is(call, "name")))
                .findFirst()
                .orElseThrow(HttpError::notFound);
    }

    private Answer put(Call call) {
        VirtualHost vhost = ManagedVhosts.require(call);
        Fields fields = call.json();
        fields.require("value");
        boolean isNew = RuntimeParameters.of(vhost).stream()
                .noneMatch(is(call, "component").and(is(call, "name")));
        if (isShovel(call)) {
            shovels.declare(call, vhost.name(), fields);
        } else {
            Command command = RuntimeParameters.command(
                    call.at("component"), vhost.name(), call.at("name"), fields.object("value"));
            call.carryOut(command);
            ReplicationLog.carriedOut(call, command);
        }
        return Answer.put(isNew);
    }

    private Answer delete(Call call) {
        requireChanger(call);
        one(call);
        String vhost = ManagedVhosts.require(call).name();
        call.carryOut(
                switch (call.at("component")) {
                    case RuntimeParameters.LIMITS -> new Command.SetVhostLimits(vhost, VhostLimits.NONE);
                    case RuntimeParameters.SHOVEL -> new Command.DeleteShovel(vhost, call.at("name"));
                    default -> new Command.DeletePolicy(vhost, call.at("name"), true);
                });
        return Answer.done();
    }
}
