package io.jumpmq.management.api.parameters;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.Shovel;
import io.jumpmq.broker.catalog.ShovelArguments;
import io.jumpmq.broker.catalog.ShovelUri;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.Fields;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.http.Json;
import io.jumpmq.management.node.Node;
import io.jumpmq.security.LoginGuard;
import io.jumpmq.security.User;
import io.jumpmq.value.FieldTable;
import java.util.List;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads a shovel from its runtime parameter, and checks that the user who declares it gains no rights through it. */
public final class ShovelParameters {
    private static final String GUEST = "guest";
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.server");

    private final Node node;

    /** The wrong passwords in declarations, by the user who declared them. */
    private final LoginGuard guesses;

    ShovelParameters(Node node) {
        this.node = node;
        this.guesses = new LoginGuard(node.clock()::nowMillis);
    }

    /**
     * The field {@code value} of a parameter.
     *
     * @throws HttpError 400 if it is not an object. The text does not quote it, since it may contain passwords
     */
    public static FieldTable value(Fields parameter) {
        JsonNode value = Json.withoutPairs(parameter.node().path("value"));
        if (!value.isObject()) {
            throw invalid("a shovel's value must be a JSON object");
        }
        return new Fields(value).table();
    }

    /**
     * Declares a shovel for the user of a request.
     *
     * @throws HttpError if the definition is invalid, or needs rights that the user lacks
     */
    void declare(Call call, String vhost, Fields parameter) {
        Shovel shovel = new Shovel(vhost, call.at("name"), declarer(call, parameter), value(parameter));
        requireUris(call, shovel);
        ShovelArguments.requireValid(shovel, call.broker().catalog());
        ShovelBacklog.requireReadable(call, shovel);
        ShovelBacklog.dropUnusedBuffers(call.broker(), shovel, call.user().name());
        call.carryOut(new Command.SetShovel(shovel));
        warnings(node, shovel).forEach(warning -> LOG.warn("{}: {}", shovel, warning));
    }

    /** The warnings for a shovel that was just declared. */
    public static List<String> warnings(Node node, Shovel declared) {
        return ShovelCycle.warning(node, declared).stream().toList();
    }

    /**
     * The user whose permissions restrict the shovel. An administrator is not recorded, and may name any user. Nor is a
     * user who logged in with a token: the catalog has no permissions for a token, and may have those of another user
     * with the same name.
     */
    private static String declarer(Call call, Fields parameter) {
        if (call.isAdministrator()) {
            return parameter.text(RuntimeParameters.DECLARED_BY, "");
        }
        return call.user() instanceof User ? call.user().name() : "";
    }

    private void requireUris(Call call, Shovel shovel) {
        for (ShovelUri uri : shovel.settings().uris()) {
            if (uri.namesFiles() && !call.isAdministrator()) {
                throw invalid("only an administrator may name cacertfile, certfile or keyfile in a URI");
            } else if (usesDefaultLogin(uri) && !call.isAdministrator()) {
                throw invalid("the URI " + uri + " needs a user and a password other than the default ones");
            } else if (uri.isLocal() && (uri.user() == null || uri.password() == null)) {
                requireUsable(call, uri, shovel);
            }
            if (uri.isLocal() && uri.password() != null && !call.isAdministrator()) {
                countGuess(call, shovel.userAt(uri), uri.password());
            }
        }
    }

    /**
     * Counts a wrong password in a URI as a failed login of the caller. The shovel's own failures count only for that
     * shovel, so a user could otherwise try any number of passwords with new shovels.
     */
    private void countGuess(Call call, String name, String password) {
        String caller = call.user().name();
        User user = call.broker().catalog().user(name);
        if (!guesses.admits(caller, name)) {
            throw new HttpError(
                    429,
                    "too_many_requests",
                    "too many shovels were declared with a wrong password for user '" + name + "': retry in a minute");
        } else if (user == null || !user.password().matches(password.getBytes(UTF_8))) {
            guesses.failed(caller, name);
        }
    }

    /**
     * Whether a URI logs in as guest with the default password. That login is safe only because it is restricted to
     * localhost, and a shovel could bypass the restriction by connecting from the broker's own machine.
     */
    private static boolean usesDefaultLogin(ShovelUri uri) {
        return (uri.password() != null || !uri.isLocal())
                && List.of("", GUEST).contains(Objects.requireNonNullElse(uri.user(), GUEST))
                && Objects.requireNonNullElse(uri.password(), GUEST).equals(GUEST);
    }

    /**
     * Checks a URI that refers to this broker and has no password. The shovel then acts as the URI's user, or else as
     * the user who declares it. Only an administrator may name another user. The acting user must have access to the
     * virtual host.
     */
    private static void requireUsable(Call call, ShovelUri uri, Shovel shovel) {
        String declarer = shovel.user();
        String actor = shovel.userAt(uri);
        if (!call.isAdministrator() && (declarer.isEmpty() || !actor.equals(declarer))) {
            throw invalid("the URI " + uri + " needs a user and a password, because "
                    + (declarer.isEmpty()
                            ? "a shovel cannot act with the permissions of a token"
                            : "it names another user"));
        }
        User user = call.broker().catalog().user(actor);
        if (!actor.isEmpty()
                && !shovel.isUnrestrictedAt(uri, call.broker().catalog())
                && (user == null || !user.mayEnter(uri.vhost()))) {
            throw invalid("user \"" + actor + "\" may not connect to vhost \"" + uri.vhost() + "\"");
        } else if (call.broker().catalog().vhost(uri.vhost()) == null) {
            throw invalid("no vhost \"" + uri.vhost() + "\"");
        }
    }

    private static HttpError invalid(String reason) {
        return HttpError.badRequest("Validation failed: " + reason);
    }
}
