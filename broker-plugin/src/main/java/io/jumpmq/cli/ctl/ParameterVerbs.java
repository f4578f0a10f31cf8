package io.jumpmq.cli.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.jumpmq.cli.http.ManagementClient;
import io.jumpmq.cli.http.ManagementException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** The verbs for a virtual host's runtime parameters, which include its shovels. */
final class ParameterVerbs {
    private static final String SHOVEL = "shovel";

    private ParameterVerbs() {}

    static void addTo(Map<String, Verb> all) {
        all.put("list_parameters", new Verb("list_parameters", 0, 0, (ctl, arguments) -> list(ctl, true)));
        all.put("set_parameter", new Verb("set_parameter <component> <name> <value>", 3, 3, ParameterVerbs::set));
        all.put("clear_parameter", new Verb("clear_parameter <component> <name>", 2, 2, ParameterVerbs::clear));
        all.put("shovel_status", Listings.SHOVELS.verb("shovel_status", 0));
        all.put("restart_shovel", new Verb("restart_shovel <name>", 1, 1, ParameterVerbs::restartShovel));
        all.put("delete_shovel", new Verb("delete_shovel <name>", 1, 1, ParameterVerbs::deleteShovel));
    }

    /**
     * Lists the parameters. The {@code report} verb passes {@code withShovels} as false, because the values of shovels
     * contain passwords.
     */
    static void list(CtlCommand ctl, boolean withShovels) {
        ctl.banner("Listing runtime parameters for vhost \"" + ctl.vhost + "\" ...");
        List<List<JsonNode>> rows = new ArrayList<>();
        for (JsonNode parameter : ctl.client().get(ManagementClient.path("parameters"))) {
            JsonNode component = parameter.path("component");
            if (parameter.path("vhost").asText().equals(ctl.vhost)
                    && (withShovels || !component.asText().equals(SHOVEL))) {
                rows.add(List.of(
                        component,
                        parameter.path("name"),
                        TextNode.valueOf(parameter.path("value").toString())));
            }
        }
        ctl.print(new Rows(List.of("component", "name", "value"), rows));
    }

    /** Sets a parameter. Unlike rabbitmqctl, this never prints the value, which may contain passwords. */
    private static void set(CtlCommand ctl, List<String> arguments) {
        ctl.banner("Setting runtime parameter \"" + arguments.get(1) + "\" for component \"" + arguments.get(0)
                + "\" in vhost \"" + ctl.vhost + "\" ...");
        JsonNode value;
        try {
            value = JsonArgument.object(arguments.get(2));
        } catch (CtlException quotingTheValue) {
            throw CtlException.usage("the value must be a valid JSON object");
        }
        ctl.client().put(path(ctl, arguments.get(0), arguments.get(1)), Map.of("value", value));
    }

    private static void clear(CtlCommand ctl, List<String> arguments) {
        ctl.banner("Clearing runtime parameter \"" + arguments.get(1) + "\" for component \"" + arguments.get(0)
                + "\" on vhost \"" + ctl.vhost + "\" ...");
        if (arguments.get(0).equals(SHOVEL)) {
            Previews.confirmShovelDeletion(ctl, arguments.get(1));
        }
        delete(ctl, path(ctl, arguments.get(0), arguments.get(1)), "Parameter does not exist");
    }

    private static void restartShovel(CtlCommand ctl, List<String> arguments) {
        String name = arguments.get(0);
        ctl.banner("Restarting dynamic Shovel " + name + " in virtual host " + ctl.vhost);
        delete(ctl, ManagementClient.path("shovels", "vhost", ctl.vhost, name, "restart"), noShovel(ctl));
    }

    private static void deleteShovel(CtlCommand ctl, List<String> arguments) {
        ctl.banner("Deleting shovel " + arguments.get(0) + " in vhost " + ctl.vhost);
        Previews.confirmShovelDeletion(ctl, arguments.get(0));
        delete(ctl, path(ctl, SHOVEL, arguments.get(0)), noShovel(ctl));
    }

    private static String noShovel(CtlCommand ctl) {
        return "Shovel with the given name was not found in virtual host '" + ctl.vhost + "'";
    }

    private static String path(CtlCommand ctl, String component, String name) {
        return ManagementClient.path("parameters", component, ctl.vhost, name);
    }

    private static void delete(CtlCommand ctl, String path, String ifMissing) {
        try {
            ctl.client().delete(path);
        } catch (ManagementException e) {
            throw e.isNotFound() ? new CtlException(CtlException.UNAVAILABLE, "Error:\n" + ifMissing) : e;
        }
    }
}
