package io.jumpmq.app;

import io.jumpmq.config.OAuthOptions;
import io.jumpmq.config.Option;
import io.jumpmq.config.Settings;
import io.jumpmq.oauth.KeyEndpoint;
import io.jumpmq.oauth.Provider;
import io.jumpmq.oauth.PublishedKeys;
import io.jumpmq.oauth.ResourceServer;
import io.jumpmq.oauth.TokenBackend;
import io.jumpmq.security.Backend;
import io.jumpmq.transport.ClientTls;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Builds the OAuth 2 backend from the {@code auth_oauth2} settings. */
final class OAuthSettings {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.oauth");
    private static final String ALIAS = ".alias";
    private static final String SCOPE = ".scope";

    /** The name of the provider that the top-level settings describe. */
    private static final String TOP_LEVEL = "";

    private final Settings root;
    private final Clock clock;
    private final Map<String, Settings> providerSections;
    private final Map<String, Provider> providers = new HashMap<>();

    private OAuthSettings(Settings root, Clock clock) {
        this.root = root;
        this.clock = clock;
        this.providerSections = OAuthOptions.sections(root, OAuthOptions.PROVIDERS);
    }

    /**
     * Builds the backend.
     *
     * @throws IllegalArgumentException naming the setting, if one is invalid
     */
    static Backend.Tokens backend(Settings settings, Clock clock) {
        return new TokenBackend(new OAuthSettings(settings, clock).servers(), clock);
    }

    private List<ResourceServer> servers() {
        List<ResourceServer> servers = new ArrayList<>();
        OAuthOptions.sections(root, OAuthOptions.SERVERS)
                .forEach((name, own) ->
                        servers.add(server(own.find(OAuthOptions.ID).orElse(name), own)));
        root.find(OAuthOptions.ID)
                .filter(id -> servers.stream().noneMatch(server -> server.id().equals(id)))
                .ifPresent(id -> servers.add(server(id, root)));
        return servers;
    }

    private ResourceServer server(String id, Settings own) {
        return new ResourceServer(
                id,
                inherited(own, OAuthOptions.TYPE).orElse(null),
                inherited(own, OAuthOptions.VERIFY_AUDIENCE).orElseThrow(),
                inherited(own, OAuthOptions.REQUIRE_EXPIRY).orElseThrow(),
                inherited(own, OAuthOptions.SCOPE_PREFIX).orElse(id + "."),
                inherited(own, OAuthOptions.SCOPE_CLAIMS).stream()
                        .flatMap(claims -> Stream.of(claims.split(" +", -1)))
                        .toList(),
                aliases(source(own, OAuthOptions.ALIASES).members(OAuthOptions.ALIASES)),
                source(own, OAuthOptions.NAME_CLAIMS).list(OAuthOptions.NAME_CLAIMS),
                providers.computeIfAbsent(inherited(own, OAuthOptions.PROVIDER).orElse(TOP_LEVEL), this::provider));
    }

    /**
     * The settings from which to read an option: a resource server's own if it sets the option, and otherwise the
     * top-level ones.
     */
    private Settings source(Settings own, Option<?> option) {
        return own.isSet(option) ? own : root;
    }

    private <T> Optional<T> inherited(Settings own, Option<T> option) {
        return source(own, option).find(option);
    }

    private static Map<String, String> aliases(Map<String, String> members) {
        Map<String, String> aliases = new HashMap<>();
        members.forEach((member, value) -> {
            if (!member.endsWith(ALIAS) && !member.endsWith(SCOPE)) {
                aliases.put(member, value);
                return;
            }
            String number = member.substring(0, member.lastIndexOf('.'));
            String alias = members.get(number + ALIAS);
            String scopes = members.get(number + SCOPE);
            if (alias == null || scopes == null) {
                throw new IllegalArgumentException(
                        "auth_oauth2.scope_aliases." + number + " needs both " + ALIAS + " and " + SCOPE);
            }
            aliases.put(alias, scopes);
        });
        return aliases;
    }

    private Provider provider(String name) {
        String prefix = name.equals(TOP_LEVEL) ? "auth_oauth2" : "auth_oauth2.oauth_providers." + name;
        Settings own = name.equals(TOP_LEVEL) ? root : providerSections.get(name);
        if (own == null) {
            throw new IllegalArgumentException(prefix + " is used by a resource server, but is not configured");
        }
        try {
            Optional<KeyEndpoint> endpoint = endpoint(own);
            if (endpoint.isEmpty() && !own.isSet(OAuthOptions.STATIC_KEYS)) {
                throw new IllegalArgumentException("no keys to verify tokens: set issuer, jwks_uri or signing_keys");
            }
            return new Provider(
                    own.find(OAuthOptions.ISSUER).orElse(null),
                    own.list(OAuthOptions.ALGORITHMS),
                    own.get(OAuthOptions.DEFAULT_KEY),
                    own.members(OAuthOptions.STATIC_KEYS),
                    endpoint.map(keys -> new PublishedKeys(keys, clock)).orElse(null));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(prefix + ": " + e.getMessage(), e);
        }
    }

    /**
     * The endpoint that serves the signing keys: the configured URL, or else the one discovered from the issuer. If
     * static keys are configured and the issuer is not a URL, there is no endpoint; the issuer is then only checked
     * against tokens.
     */
    private static Optional<KeyEndpoint> endpoint(Settings own) {
        return own.find(OAuthOptions.KEYS_URI)
                .or(() -> own.find(OAuthOptions.KEYS_URL))
                .map(url -> KeyEndpoint.at(url, https(own)))
                .or(() -> own.find(OAuthOptions.ISSUER)
                        .filter(issuer -> issuer.contains("://") || !own.isSet(OAuthOptions.STATIC_KEYS))
                        .map(issuer -> KeyEndpoint.discovered(
                                issuer,
                                own.get(OAuthOptions.DISCOVERY_PATH),
                                own.members(OAuthOptions.DISCOVERY_PARAMETERS),
                                https(own))));
    }

    private static SSLContext https(Settings own) {
        Option<String> verify =
                own.isSet(OAuthOptions.HTTPS_VERIFY) ? OAuthOptions.HTTPS_VERIFY : OAuthOptions.HTTPS_PEER_VERIFICATION;
        boolean verifies = own.get(verify).equals("verify_peer");
        if (!verifies) {
            LOG.warn("{} = verify_none: an attacker on the network can replace the signing keys", verify.key());
        }
        try {
            return ClientTls.context(
                    verifies,
                    own.find(OAuthOptions.HTTPS_AUTHORITIES).map(Path::of).orElse(null),
                    own.get(OAuthOptions.HTTPS_DEPTH));
        } catch (FileSystemException e) {
            throw new IllegalArgumentException("https.cacertfile = " + e.getMessage(), e);
        }
    }
}
