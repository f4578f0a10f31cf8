package io.jumpmq.cli.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.jumpmq.cli.http.ManagementClient;
import io.jumpmq.cli.http.ManagementException;
import io.jumpmq.security.PasswordHash;
import io.jumpmq.text.TextStream;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.security.SecureRandom;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The verbs for users. */
final class UserVerbs {
    private UserVerbs() {}

    static void addTo(Map<String, Verb> all) {
        all.put("list_users", Listings.USERS.verb("list_users", 0));
        all.put("add_user", new Verb("add_user <username> [<password>]", 1, 2, UserVerbs::addUser));
        all.put("delete_user", new Verb("delete_user <username>", 1, 1, UserVerbs::deleteUser));
        all.put(
                "change_password",
                new Verb("change_password <username> [<password>]", 1, 2, UserVerbs::changePassword));
        all.put(
                "authenticate_user",
                new Verb("authenticate_user <username> [<password>]", 1, 2, UserVerbs::authenticate));
        all.put("clear_password", new Verb("clear_password <username>", 1, 1, UserVerbs::clearPassword));
        all.put("hash_password", new Verb("hash_password [<password>]", 0, 1, UserVerbs::hashPassword));
        all.put("set_user_tags", new Verb("set_user_tags <username> [<tag>, ...]", 1, 20, UserVerbs::setUserTags));
    }

    private static String password(CtlCommand ctl, List<String> arguments) {
        return arguments.size() > 1 ? arguments.get(1) : readPassword(ctl);
    }

    private static String readPassword(CtlCommand ctl) {
        try {
            if (ctl.console().interactive()) {
                ctl.console().err().print("Password: ");
                ctl.console().err().flush();
            }
            String line = TextStream.firstLine(ctl.console().in());
            if (line.isEmpty()) {
                throw CtlException.usage("a password is required; pass it as an argument or on standard input");
            }
            return line;
        } catch (IOException e) {
            throw CtlException.usage("the password cannot be read: " + e.getMessage());
        }
    }

    private static @Nullable JsonNode user(CtlCommand ctl, String name) {
        try {
            return ctl.client().get(ManagementClient.path("users", name));
        } catch (ManagementException e) {
            if (e.isNotFound()) {
                return null;
            }
            throw e;
        }
    }

    static JsonNode require(CtlCommand ctl, String name) {
        JsonNode user = user(ctl, name);
        if (user == null) {
            throw new CtlException(CtlException.NO_USER, "Error:\nUser \"" + name + "\" does not exist");
        }
        return user;
    }

    private static void addUser(CtlCommand ctl, List<String> arguments) {
        String name = arguments.get(0);
        String password = password(ctl, arguments);
        ctl.banner("Adding user \"" + name + "\" ...");
        if (user(ctl, name) != null) {
            throw new CtlException(CtlException.SOFTWARE, "Error:\nUser \"" + name + "\" already exists");
        }
        // Ansible passes an empty password for a user without one, which the API expresses as an empty hash.
        String field = ctl.preHashedPassword || password.isEmpty() ? "password_hash" : "password";
        ctl.client().put(ManagementClient.path("users", name), Map.of(field, password, "tags", List.of()));
        ctl.banner("Done. Don't forget to grant the user permissions to some virtual hosts: see set_permissions.");
    }

    private static void deleteUser(CtlCommand ctl, List<String> arguments) {
        ctl.banner("Deleting user \"" + arguments.get(0) + "\" ...");
        require(ctl, arguments.get(0));
        Previews.confirmUserDeletion(ctl, arguments.get(0));
        ctl.client().delete(ManagementClient.path("users", arguments.get(0)));
    }

    private static void changePassword(CtlCommand ctl, List<String> arguments) {
        String password = password(ctl, arguments);
        ctl.banner("Changing password for user \"" + arguments.get(0) + "\" ...");
        setPassword(ctl, arguments.get(0), ctl.preHashedPassword ? "password_hash" : "password", password);
    }

    private static void clearPassword(CtlCommand ctl, List<String> arguments) {
        ctl.banner("Clearing password for user \"" + arguments.get(0) + "\" ...");
        setPassword(ctl, arguments.get(0), "password_hash", "");
    }

    private static void setPassword(CtlCommand ctl, String name, String field, String value) {
        JsonNode tags = require(ctl, name).path("tags");
        ctl.client().put(ManagementClient.path("users", name), Map.of(field, value, "tags", tags));
    }

    private static void hashPassword(CtlCommand ctl, List<String> arguments) {
        String password = arguments.isEmpty() ? readPassword(ctl) : arguments.get(0);
        if (password.isEmpty()) {
            throw CtlException.usage("the password must not be empty");
        }
        ctl.banner("Will hash provided password");
        byte[] salt = new byte[PasswordHash.SALT_BYTES];
        new SecureRandom().nextBytes(salt);
        String hash = PasswordHash.of(password, salt).export();
        ctl.print(TextNode.valueOf(hash), hash + "\n");
    }

    private static void authenticate(CtlCommand ctl, List<String> arguments) {
        String password = password(ctl, arguments);
        ctl.banner("Authenticating user \"" + arguments.get(0) + "\" ...");
        try {
            ctl.client().as(arguments.get(0), password).get(ManagementClient.path("whoami"));
        } catch (ManagementException e) {
            if (e.status() != HttpURLConnection.HTTP_UNAUTHORIZED) {
                throw e;
            }
            // A user with the right password but no management tag gets a different error, and counts as authenticated.
            if (!String.valueOf(e.getMessage()).contains("no management tag")) {
                throw new CtlException(
                        CtlException.DATA,
                        "Error:\nError: failed to authenticate user \"" + arguments.get(0) + "\"\nuser '"
                                + arguments.get(0) + "' - invalid credentials");
            }
        }
        ctl.say("Success");
    }

    private static void setUserTags(CtlCommand ctl, List<String> arguments) {
        List<String> tags = arguments.subList(1, arguments.size());
        ctl.banner("Setting tags for user \"" + arguments.get(0) + "\" to [" + String.join(", ", tags) + "] ...");
        JsonNode user = require(ctl, arguments.get(0));
        ctl.client()
                .put(
                        ManagementClient.path("users", arguments.get(0)),
                        Map.of("password_hash", user.path("password_hash").asText(), "tags", tags));
    }
}
