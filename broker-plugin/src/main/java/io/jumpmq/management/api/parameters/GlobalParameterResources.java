package io.jumpmq.management.api.parameters;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.Fields;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.http.Json;
import io.jumpmq.management.http.Routes;
import io.jumpmq.management.node.Node;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** {@code /global-parameters}: the cluster's name, and any other values that users store. */
public final class GlobalParameterResources {
    private final Node node;

    public GlobalParameterResources(Node node) {
        this.node = node;
    }

    public void addTo(Routes routes) {
        String one = "/global-parameters/{name}";
        routes.get("/global-parameters", call -> {
                    call.requirePolicymaker();
                    return Answer.of(documents(node.broker().catalog()));
                })
                .get(one, call -> {
                    call.requirePolicymaker();
                    return Answer.of(documents(node.broker().catalog()).stream()
                            .filter(parameter -> call.at("name").equals(parameter.get("name")))
                            .findFirst()
                            .orElseThrow(HttpError::notFound));
                })
                .put(one, Call::requireAdministrator, this::put)
                .delete(one, this::delete);
    }

    /** The global parameters in the format of a definitions file. */
    public static List<Map<String, @Nullable Object>> documents(Catalog catalog) {
        List<Map<String, @Nullable Object>> all = new ArrayList<>();
        new TreeMap<>(catalog.globalParameters()).forEach((name, value) -> all.add(document(name, Json.node(value))));
        return all;
    }

    private static Map<String, @Nullable Object> document(String name, Object value) {
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("name", name);
        map.put("value", value);
        return map;
    }

    private Answer put(Call call) {
        call.requireAdministrator();
        Fields fields = call.json();
        fields.require("value");
        boolean isNew = !node.broker().catalog().globalParameters().containsKey(call.at("name"));
        call.carryOut(command(call.at("name"), fields.node().path("value")));
        return Answer.put(isNew);
    }

    /**
     * The command that stores a global parameter.
     *
     * @throws HttpError if it sets the cluster's name to anything but a non-empty string
     */
    public static Command command(String name, JsonNode value) {
        if (name.equals(Node.CLUSTER_NAME)) {
            if (!value.isTextual() || value.textValue().isEmpty()) {
                throw HttpError.badRequest("the cluster name must be a string, not " + value);
            }
            return Node.nameCluster(value.textValue());
        }
        return new Command.SetGlobalParameter(name, Json.text(value.isMissingNode() ? "" : Json.withoutPairs(value)));
    }

    private Answer delete(Call call) {
        call.requireAdministrator();
        if (!node.broker().catalog().globalParameters().containsKey(call.at("name"))) {
            throw HttpError.notFound();
        }
        call.carryOut(new Command.ClearGlobalParameter(call.at("name")));
        return Answer.done();
    }
}
