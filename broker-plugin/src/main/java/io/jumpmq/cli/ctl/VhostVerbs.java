package io.jumpmq.cli.ctl;

import io.jumpmq.cli.http.ManagementClient;
import io.jumpmq.cli.http.ManagementException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** The verbs for virtual hosts. */
final class VhostVerbs {
    private static final String PROTECTION = "/deletion/protection";

    private VhostVerbs() {}

    static void addTo(Map<String, Verb> all) {
        all.put("list_vhosts", Listings.VHOSTS.verb("list_vhosts [<column>, ...]", 0));
        all.put("add_vhost", new Verb("add_vhost <vhost>", 1, 1, VhostVerbs::addVhost));
        all.put("update_vhost_metadata", new Verb("update_vhost_metadata <vhost>", 1, 1, VhostVerbs::updateMetadata));
        all.put(
                "enable_vhost_deletion_protection",
                new Verb("enable_vhost_deletion_protection <vhost>", 1, 1, VhostVerbs::protect));
        all.put(
                "disable_vhost_deletion_protection",
                new Verb("disable_vhost_deletion_protection <vhost>", 1, 1, VhostVerbs::unprotect));
        all.put("delete_vhost", new Verb("delete_vhost <vhost>", 1, 1, VhostVerbs::deleteVhost));
    }

    private static void addVhost(CtlCommand ctl, List<String> arguments) {
        ctl.banner("Adding vhost \"" + arguments.get(0) + "\" ...");
        ctl.client().put(ManagementClient.path("vhosts", arguments.get(0)), metadata(ctl));
    }

    private static void updateMetadata(CtlCommand ctl, List<String> arguments) {
        Map<String, String> metadata = metadata(ctl);
        if (metadata.isEmpty()) {
            throw CtlException.usage("give at least one of --description, --tags and --default-queue-type");
        }
        ctl.banner("Updating metadata of vhost \"" + arguments.get(0) + "\" ...");
        onExisting(arguments.get(0), path -> {
            ctl.client().get(path);
            ctl.client().put(path, metadata);
        });
    }

    private static Map<String, String> metadata(CtlCommand ctl) {
        Map<String, String> metadata = new HashMap<>();
        if (ctl.description != null) {
            metadata.put("description", ctl.description);
        }
        if (ctl.tags != null) {
            metadata.put("tags", ctl.tags);
        }
        if (ctl.defaultQueueType != null) {
            if (!List.of("classic", "quorum", "elastic").contains(ctl.defaultQueueType)) {
                throw CtlException.usage(
                        "--default-queue-type must be classic, quorum or elastic, not '" + ctl.defaultQueueType + "'");
            }
            metadata.put("default_queue_type", ctl.defaultQueueType);
        }
        return metadata;
    }

    private static void protect(CtlCommand ctl, List<String> arguments) {
        ctl.banner("Protecting vhost \"" + arguments.get(0) + "\" from deletion ...");
        onExisting(arguments.get(0), path -> ctl.client().post(path + PROTECTION, Map.of()));
    }

    private static void unprotect(CtlCommand ctl, List<String> arguments) {
        ctl.banner("Removing deletion protection from vhost \"" + arguments.get(0) + "\" ...");
        onExisting(arguments.get(0), path -> ctl.client().delete(path + PROTECTION));
    }

    private static void deleteVhost(CtlCommand ctl, List<String> arguments) {
        ctl.banner("Deleting vhost \"" + arguments.get(0) + "\" ...");
        Previews.confirmVhostDeletion(ctl, arguments.get(0));
        onExisting(arguments.get(0), ctl.client()::delete);
    }

    /** Passes a virtual host's path to a request, and names the virtual host if the answer is 404. */
    private static void onExisting(String vhost, Consumer<String> request) {
        try {
            request.accept(ManagementClient.path("vhosts", vhost));
        } catch (ManagementException e) {
            throw e.isNotFound()
                    ? new CtlException(CtlException.DATA, "Virtual host '" + vhost + "' does not exist")
                    : e;
        }
    }
}
