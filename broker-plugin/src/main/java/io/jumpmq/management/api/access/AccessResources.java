package io.jumpmq.management.api.access;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DeletionProtection;
import io.jumpmq.broker.catalog.VhostLimits;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.management.api.common.Documents;
import io.jumpmq.management.api.common.Listing;
import io.jumpmq.management.api.common.ScatterGather;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.Fields;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.http.Routes;
import io.jumpmq.management.node.Node;
import io.jumpmq.management.stats.SampleRanges;
import io.jumpmq.management.stats.Statistics;
import io.jumpmq.security.PasswordHash;
import io.jumpmq.security.Permission;
import io.jumpmq.security.User;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.PatternSyntaxException;
import org.jspecify.annotations.Nullable;

/** The routes for virtual hosts and their limits, users, and permissions. */
public final class AccessResources {
    private static final SecureRandom RANDOM = new SecureRandom();
    static final String MAX_CONNECTIONS = "max-connections";
    private static final String MAX_QUEUES = "max-queues";

    /** The names of a virtual host's limits. */
    public static final List<String> LIMITS = List.of(MAX_CONNECTIONS, MAX_QUEUES);

    private final Node node;
    private final ScatterGather gathering;
    private final Statistics statistics;

    /** Turns a virtual host's firehose tracing on or off, on every node. */
    private final Consumer<Call> trace;

    public AccessResources(Node node, ScatterGather gathering, Statistics statistics) {
        this.node = node;
        this.gathering = gathering;
        this.statistics = statistics;
        this.trace = gathering.everywhere("/vhosts/{vhost}/tracing", this::trace);
    }

    public void addTo(Routes routes) {
        routes.get("/vhosts", gathering.counted("/vhosts", this::vhosts, "name"))
                .get(
                        "/vhosts/{vhost}",
                        gathering.counted(
                                "/vhosts/{vhost}",
                                call -> Listing.of(call, document(call.visibleVhost(), SampleRanges.of(call)))))
                .put("/vhosts/{vhost}", Call::requireAdministrator, this::putVhost)
                .delete("/vhosts/{vhost}", this::deleteVhost)
                .post("/vhosts/{vhost}/deletion/protection", Call::requireAdministrator, call -> protect(call, true))
                .delete("/vhosts/{vhost}/deletion/protection", Call::requireAdministrator, call -> protect(call, false))
                .get("/vhosts/{vhost}/permissions", call -> {
                    call.requireAdministrator();
                    String vhost = call.visibleVhost().name();
                    return permissions(call, permission -> permission.vhost.equals(vhost));
                })
                .get("/vhost-limits", call -> limits(call, call.visibleVhosts()))
                .get("/vhost-limits/{vhost}", call -> limits(call, List.of(call.visibleVhost())))
                .put("/vhost-limits/{vhost}/{name}", Call::requireAdministrator, this::putLimit)
                .delete("/vhost-limits/{vhost}/{name}", this::deleteLimit)
                .get("/users", call -> {
                    call.requireAdministrator();
                    return users(call, user -> true);
                })
                .get("/users/without-permissions", call -> {
                    call.requireAdministrator();
                    return users(call, user -> user.permissions().isEmpty());
                })
                .post("/users/bulk-delete", Call::requireAdministrator, this::deleteUsers)
                .get("/users/{user}", call -> {
                    call.requireAdministrator();
                    return Listing.of(call, userDocument(call.namedUser()));
                })
                .put("/users/{user}", Call::requireAdministrator, this::putUser)
                .delete("/users/{user}", this::deleteUser)
                .get("/users/{user}/permissions", call -> {
                    call.requireAdministrator();
                    String user = call.namedUser().name();
                    return permissions(call, permission -> permission.user.equals(user));
                })
                .get("/permissions", call -> {
                    call.requireAdministrator();
                    return permissions(call, permission -> true);
                })
                .get("/permissions/{vhost}/{user}", call -> {
                    call.requireAdministrator();
                    Permission permission = call.namedUser().permissions().get(call.at("vhost"));
                    if (permission == null) {
                        throw HttpError.notFound();
                    }
                    return Listing.of(call, Documents.permission(call.at("user"), call.at("vhost"), permission));
                })
                .put("/permissions/{vhost}/{user}", Call::requireAdministrator, this::putPermission)
                .delete("/permissions/{vhost}/{user}", this::deletePermission);
    }

    // Virtual hosts.

    private Answer vhosts(Call call) {
        SampleRanges ranges = SampleRanges.of(call);
        return Listing.of(call, call.visibleVhosts(), VirtualHost::name, vhost -> document(vhost, ranges));
    }

    private Map<String, @Nullable Object> document(VirtualHost vhost, SampleRanges ranges) {
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("name", vhost.name());
        map.put("description", vhost.description());
        map.put("tags", new TreeSet<>(vhost.tags()));
        map.put("default_queue_type", vhost.defaultQueueType().isEmpty() ? "undefined" : vhost.defaultQueueType());
        map.put("metadata", metadata(vhost));
        map.put("protected_from_deletion", vhost.isProtected());
        map.put("tracing", vhost.isTraced());
        map.put("cluster_state", node.broker().routers().isRouter() ? Map.of() : Map.of(node.name(), "running"));
        statistics.describe(map, vhost, ranges);
        return map;
    }

    /** The {@code metadata} field of a virtual host, as RabbitMQ has it. */
    public static Map<String, @Nullable Object> metadata(VirtualHost vhost) {
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("description", vhost.description());
        map.put("tags", new TreeSet<>(vhost.tags()));
        if (vhost.isProtected()) {
            map.put("protected_from_deletion", true);
        }
        if (!vhost.defaultQueueType().isEmpty()) {
            map.put("default_queue_type", vhost.defaultQueueType());
        }
        return map;
    }

    /**
     * Reads a virtual host's {@code default_queue_type}. An empty result means that none is set.
     *
     * @throws HttpError if the type is not supported
     */
    public static String queueType(Fields fields) {
        String type =
                fields.text("default_queue_type", fields.object("metadata").text("default_queue_type", ""));
        return switch (type) {
            case "", "undefined" -> "";
            case "classic", "rabbit_classic_queue" -> "classic";
            case "quorum", "rabbit_quorum_queue" -> "quorum";
            case "elastic" -> "elastic";
            default ->
                throw HttpError.badRequest("default_queue_type must be classic, quorum or elastic, not '" + type + "'");
        };
    }

    private Answer putVhost(Call call) {
        Fields fields = call.json();
        String name = call.at("vhost");
        VirtualHost existing = node.broker().catalog().vhost(name);
        List<Command> commands = new ArrayList<>();
        if (existing == null || fields.has("description") || fields.has("tags") || fields.has("default_queue_type")) {
            commands.add(new Command.CreateVhost(
                    name,
                    fields.text("description", existing == null ? "" : existing.description()),
                    fields.has("tags") || existing == null ? tags(fields.node().get("tags")) : existing.tags(),
                    fields.has("default_queue_type")
                            ? queueType(fields)
                            : existing == null ? node.settings().defaultQueueType() : existing.defaultQueueType()));
        }
        if (fields.has("protected_from_deletion")) {
            boolean on = fields.truth("protected_from_deletion", false);
            if (on != (existing != null && existing.isProtected())) {
                commands.add(new Command.SetVhostProtection(name, on));
            }
        }
        if (existing == null && call.user() instanceof User) {
            // As in RabbitMQ, the creator of a virtual host gets all permissions in it. A user who logged in with an
            // OAuth 2 token gets none, since only the token's scopes count.
            commands.add(new Command.SetPermission(name, call.user().name(), Permission.ALL));
        }
        if (!commands.isEmpty()) {
            call.carryOut(commands.toArray(Command[]::new));
        }
        if (fields.has("tracing")) {
            trace.accept(call);
        }
        return Answer.put(existing == null);
    }

    private Answer trace(Call call) {
        VirtualHost vhost = node.broker().catalog().vhost(call.at("vhost"));
        if (vhost != null) {
            vhost.trace(call.json().truth("tracing", false) ? node.name() : "");
        }
        return Answer.done();
    }

    private static Answer protect(Call call, boolean on) {
        call.carryOut(new Command.SetVhostProtection(call.visibleVhost().name(), on));
        return Answer.done();
    }

    private Answer deleteVhost(Call call) {
        call.requireAdministrator();
        VirtualHost vhost = call.visibleVhost();
        if (vhost.isProtected()) { // The catalog would refuse too, but tools expect a 412.
            throw new HttpError(412, "precondition_failed", DeletionProtection.refusal(vhost));
        }
        call.carryOut(new Command.DeleteVhost(vhost.name()));
        return Answer.done();
    }

    // Limits.

    private static Answer limits(Call call, List<VirtualHost> vhosts) {
        return Listing.of(
                call,
                vhosts.stream()
                        .filter(vhost -> !vhost.limits().equals(VhostLimits.NONE))
                        .toList(),
                VirtualHost::name,
                vhost -> {
                    Map<String, @Nullable Object> map = new LinkedHashMap<>();
                    map.put("vhost", vhost.name());
                    map.put("value", value(vhost.limits()));
                    return map;
                });
    }

    public static Map<String, Object> value(VhostLimits limits) {
        Map<String, Object> value = new LinkedHashMap<>();
        limits.maxConnections().ifPresent(max -> value.put(MAX_CONNECTIONS, max));
        limits.maxQueues().ifPresent(max -> value.put(MAX_QUEUES, max));
        return value;
    }

    private Answer putLimit(Call call) {
        Fields fields = call.json();
        fields.require("value");
        setLimit(call, limit(fields, "value"));
        return Answer.done();
    }

    private Answer deleteLimit(Call call) {
        call.requireAdministrator();
        setLimit(call, OptionalInt.empty());
        return Answer.done();
    }

    /** Reads a limit. A missing or negative value means no limit. */
    public static OptionalInt limit(Fields fields, String name) {
        if (!fields.has(name)) {
            return OptionalInt.empty();
        }
        long value = fields.number(name, 0);
        if (value > Integer.MAX_VALUE) {
            throw HttpError.badRequest(name + " must be at most " + Integer.MAX_VALUE + ", not " + value);
        }
        return value < 0 ? OptionalInt.empty() : OptionalInt.of((int) value);
    }

    static HttpError unknownLimit(Call call, List<String> known) {
        return HttpError.badRequest(
                "Unrecognised terms [{" + call.at("name") + "}] in limits: expected " + String.join(" or ", known));
    }

    private static void setLimit(Call call, OptionalInt value) {
        VirtualHost vhost = call.visibleVhost();
        VhostLimits limits = switch (call.at("name")) {
            case MAX_CONNECTIONS -> new VhostLimits(value, vhost.limits().maxQueues());
            case MAX_QUEUES -> new VhostLimits(vhost.limits().maxConnections(), value);
            default -> throw unknownLimit(call, LIMITS);
        };
        call.carryOut(new Command.SetVhostLimits(vhost.name(), limits));
    }

    // Users.

    private Answer users(Call call, Predicate<User> which) {
        return Listing.of(
                call,
                node.broker().catalog().users().stream().filter(which).toList(),
                User::name,
                AccessResources::userDocument);
    }

    /** A user's document, for listings and for definitions. */
    public static Map<String, @Nullable Object> userDocument(User user) {
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("name", user.name());
        map.put("password_hash", user.password().export());
        map.put("hashing_algorithm", user.password().algorithm());
        map.put("tags", new TreeSet<>(user.tags()));
        map.put("limits", UserLimitResources.value(user.limits()));
        return map;
    }

    private Answer putUser(Call call) {
        String name = call.at("user");
        boolean isNew = node.broker().catalog().user(name) == null;
        call.carryOut(command(name, call.json()));
        return Answer.put(isNew);
    }

    /**
     * The command that creates or updates a user from these fields.
     *
     * @throws HttpError if the password or the tags are missing or invalid
     */
    public static Command.PutUser command(String name, Fields fields) {
        if (!fields.has("tags")) {
            throw HttpError.badRequest("tags_not_present");
        }
        return new Command.PutUser(
                name, password(name, fields), tags(fields.node().get("tags")));
    }

    private static PasswordHash password(String name, Fields fields) {
        String password = fields.text("password");
        String hash = fields.text("password_hash");
        if (password != null && hash != null) {
            throw HttpError.badRequest("both password and password_hash are given for user '" + name + "'");
        }
        if (password != null) {
            if (password.isEmpty()) {
                throw HttpError.badRequest(
                        "user '" + name
                                + "' needs a non-empty password; for a passwordless user, omit it and give an empty password_hash");
            }
            byte[] salt = new byte[PasswordHash.SALT_BYTES];
            RANDOM.nextBytes(salt);
            return PasswordHash.of(password, salt);
        }
        if (hash == null) {
            return PasswordHash.NONE;
        }
        try {
            PasswordHash parsed = PasswordHash.parse(hash);
            String algorithm = fields.text("hashing_algorithm");
            if (!hash.isEmpty() && algorithm != null && !algorithm.equals(parsed.algorithm())) {
                throw HttpError.badRequest("the password_hash of user '" + name + "' has the length of a "
                        + parsed.algorithm() + " hash, not of " + algorithm + ": set the password again");
            }
            return parsed;
        } catch (IllegalArgumentException e) {
            throw HttpError.badRequest("the password_hash of user '" + name + "' is invalid: " + e.getMessage());
        }
    }

    /** Reads tags from an array, or from a comma-separated string as in older exports. */
    public static Set<String> tags(@Nullable JsonNode node) {
        Set<String> tags = new LinkedHashSet<>();
        if (node == null || node.isNull()) {
            return tags;
        }
        if (node.isTextual()) {
            Arrays.stream(node.textValue().split(",", -1))
                    .map(String::strip)
                    .filter(tag -> !tag.isEmpty())
                    .forEach(tags::add);
            return tags;
        }
        if (!node.isArray()) {
            throw HttpError.badRequest("tags must be an array of strings");
        }
        for (JsonNode tag : node) {
            if (!tag.isTextual()) {
                throw HttpError.badRequest("tags must be an array of strings");
            }
            tags.add(tag.textValue());
        }
        return tags;
    }

    private Answer deleteUser(Call call) {
        call.requireAdministrator();
        call.carryOut(new Command.DeleteUser(call.namedUser().name()));
        return Answer.done();
    }

    private Answer deleteUsers(Call call) {
        JsonNode names = call.json().node().get("users");
        if (names == null || !names.isArray()) {
            throw HttpError.badRequest("[{key_missing,users}]");
        }
        List<Command> commands = new ArrayList<>();
        for (JsonNode name : names) {
            if (!name.isTextual() || node.broker().catalog().user(name.textValue()) == null) {
                throw HttpError.badRequest("user '" + name + "' does not exist; no user was deleted");
            }
            commands.add(new Command.DeleteUser(name.textValue()));
        }
        if (!commands.isEmpty()) {
            call.carryOut(commands.toArray(Command[]::new));
        }
        return Answer.done();
    }

    // Permissions.

    private record Permitted(String user, String vhost, Permission permission) {}

    private Answer permissions(Call call, Predicate<Permitted> which) {
        List<Permitted> all = new ArrayList<>();
        for (User user : node.broker().catalog().users()) {
            user.permissions().forEach((vhost, permission) -> all.add(new Permitted(user.name(), vhost, permission)));
        }
        return Listing.of(
                call,
                all.stream().filter(which).toList(),
                permitted -> permitted.user + '\0' + permitted.vhost,
                permitted -> Documents.permission(permitted.user, permitted.vhost, permitted.permission));
    }

    private Answer putPermission(Call call) {
        Fields fields = call.json();
        fields.require("configure", "write", "read");
        User user = node.broker().catalog().user(call.at("user"));
        if (user == null || node.broker().catalog().vhost(call.at("vhost")) == null) {
            throw HttpError.badRequest("vhost_or_user_not_found");
        }
        boolean isNew = !user.permissions().containsKey(call.at("vhost"));
        call.carryOut(new Command.SetPermission(call.at("vhost"), user.name(), permission(fields)));
        return Answer.put(isNew);
    }

    /** Reads a permission from the patterns in {@code configure}, {@code write} and {@code read}. */
    public static Permission permission(Fields fields) {
        try {
            return Permission.of(
                    fields.requiredText("configure"), fields.requiredText("write"), fields.requiredText("read"));
        } catch (PatternSyntaxException e) {
            throw HttpError.badRequest(
                    "\"" + e.getPattern() + "\" is not a valid regular expression: " + e.getDescription());
        }
    }

    private Answer deletePermission(Call call) {
        call.requireAdministrator();
        User user = node.broker().catalog().user(call.at("user"));
        if (user == null || !user.permissions().containsKey(call.at("vhost"))) {
            throw HttpError.notFound();
        }
        call.carryOut(new Command.ClearPermission(call.at("vhost"), user.name()));
        return Answer.done();
    }
}
