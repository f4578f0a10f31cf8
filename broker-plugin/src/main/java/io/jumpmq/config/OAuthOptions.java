package io.jumpmq.config;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The settings of the OAuth 2 backend, under RabbitMQ's names. */
public final class OAuthOptions {
    static final String PREFIX = "auth_oauth2.";

    public static final Option<String> ID = text(
            "resource_server_id",
            "a name",
            null,
            "The audience (aud) that tokens must name. See docs/operate/security.md.");

    public static final Option<Boolean> VERIFY_AUDIENCE =
            new Option<>(PREFIX + "verify_aud", Kind.truth(), true, "Whether a token's audience is checked.");

    public static final Option<Boolean> REQUIRE_EXPIRY = new Option<>(
            PREFIX + "require_exp", Kind.truth(), true, "Whether tokens without an expiry (exp) are refused.");

    public static final Option<String> TYPE = text(
            "resource_server_type", "a name", null, "The type of the authorization_details entries that grant access.");

    public static final Option<String> SCOPE_PREFIX = new Option<>(
            PREFIX + "scope_prefix",
            Kind.textOrEmpty("a prefix, or ''"),
            null,
            "The prefix of the scopes that apply. Default: the resource server id and a dot.");

    public static final Option<String> SCOPE_CLAIMS = text(
            "additional_scopes_key",
            "claim names, separated by spaces",
            null,
            "Further claims that hold scopes. Dots separate nested names; \\. is a dot within a name.");

    public static final Option<String> ALIASES = text(
            "scope_aliases.*",
            "scopes, separated by spaces",
            null,
            "The scopes that the scope NAME stands for. For a name with dots, set scope_aliases.1.alias and "
                    + "scope_aliases.1.scope.");

    public static final Option<String> NAME_CLAIMS = text(
            "preferred_username_claims.*",
            "a claim name",
            null,
            "The claims that give the user name, numbered in order of preference. sub and client_id follow them.");

    public static final Option<String> ISSUER = text(
            "issuer",
            "a URL",
            null,
            "The issuer (iss) that tokens must name. Its keys are discovered from it, unless jwks_uri is set.");

    public static final Option<String> DISCOVERY_PATH = text(
            "discovery_endpoint_path",
            "a path",
            ".well-known/openid-configuration",
            "The path of the discovery document, below the issuer.");

    public static final Option<String> DISCOVERY_PARAMETERS =
            text("discovery_endpoint_params.*", "a text", null, "Query parameters of the discovery request.");

    public static final Option<String> KEYS_URI = text("jwks_uri", "a URL", null, "The URL of the issuer's keys.");

    public static final Option<String> KEYS_URL = text("jwks_url", "a URL", null, "Older name of jwks_uri.");

    public static final Option<String> STATIC_KEYS = text(
            "signing_keys.*",
            "a file path",
            null,
            "The key whose id is NAME: a PEM public key or certificate, or a JWK.");

    public static final Option<String> DEFAULT_KEY =
            text("default_key", "a key id", "default", "The key for tokens without a key id (kid).");

    public static final Option<String> ALGORITHMS = text(
            "algorithms.*",
            "a name such as RS256",
            null,
            "The allowed signature algorithms. Default: all RSA, ECDSA and HMAC algorithms that suit the key.");

    public static final Option<String> HTTPS_AUTHORITIES = text(
            "https.cacertfile",
            "a file path",
            null,
            "The CAs of the issuer's certificate. Default: those that Java trusts.");

    public static final Option<Integer> HTTPS_DEPTH = new Option<>(
            PREFIX + "https.depth",
            Kind.wholeNumber(0, 255),
            10,
            "The maximum number of intermediate certificates in the issuer's chain.");

    public static final Option<String> HTTPS_VERIFY =
            verification("https.verify", "Whether the issuer's certificate is verified.");

    public static final Option<String> HTTPS_PEER_VERIFICATION =
            verification("https.peer_verification", "Older name of https.verify.");

    public static final Option<String> PROVIDER = text(
            "default_oauth_provider", "a name", null, "The entry of oauth_providers that signs tokens by default.");

    public static final Option<String> SERVERS = new Option<>(
            PREFIX + "resource_servers.*",
            Kind.textOrEmpty("as for the setting that it overrides"),
            null,
            "Further audiences: resource_servers.NAME.id, .oauth_provider_id, .scope_prefix and the other settings "
                    + "for scopes and user names.");

    public static final Option<String> PROVIDERS = text(
            "oauth_providers.*",
            "as for the setting of the same name",
            null,
            "Further issuers: oauth_providers.NAME.issuer, .jwks_uri and the other settings for keys and HTTPS.");

    /**
     * Maps the keys that have a different name within a resource server's or provider's section to their top-level
     * keys.
     */
    private static final Map<String, String> RENAMED = Map.of("id", ID.key(), "oauth_provider_id", PROVIDER.key());

    private OAuthOptions() {}

    private static Option<String> text(String key, String what, @Nullable String initial, String meaning) {
        return new Option<>(PREFIX + key, Kind.text(what), initial, meaning);
    }

    private static Option<String> verification(String key, String meaning) {
        return new Option<>(PREFIX + key, Kind.choice("verify_peer", "verify_none"), "verify_peer", meaning);
    }

    static List<Option<?>> all() {
        return List.of(
                ID,
                VERIFY_AUDIENCE,
                REQUIRE_EXPIRY,
                TYPE,
                SCOPE_PREFIX,
                SCOPE_CLAIMS,
                ALIASES,
                NAME_CLAIMS,
                ISSUER,
                DISCOVERY_PATH,
                DISCOVERY_PARAMETERS,
                KEYS_URI,
                KEYS_URL,
                STATIC_KEYS,
                DEFAULT_KEY,
                ALGORITHMS,
                HTTPS_AUTHORITIES,
                HTTPS_DEPTH,
                HTTPS_VERIFY,
                HTTPS_PEER_VERIFICATION,
                PROVIDER,
                SERVERS,
                PROVIDERS);
    }

    /**
     * Splits the keys below {@link #SERVERS} or {@link #PROVIDERS} into one section for each resource server or
     * provider, by name. A section is queried with the same options as the top-level settings.
     *
     * @throws ConfigException when a section has an unknown key or an invalid value
     */
    public static Map<String, Settings> sections(Settings settings, Option<String> family) {
        Map<String, Settings.Builder> builders = new TreeMap<>();
        settings.members(family).forEach((member, value) -> {
            int dot = member.indexOf('.');
            String key = member.substring(dot + 1);
            builders.computeIfAbsent(member.substring(0, Math.max(dot, 0)), name -> new Settings.Builder())
                    .set(family.key().replace("*", member), RENAMED.getOrDefault(key, PREFIX + key), value);
        });
        Map<String, Settings> sections = new TreeMap<>();
        builders.forEach((name, builder) -> sections.put(name, builder.build()));
        return sections;
    }
}
