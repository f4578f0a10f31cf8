package io.jumpmq.config;

import java.util.List;

/** The settings for client authentication. */
public final class LoginOptions {
    static final Option<String> BACKENDS = new Option<>(
            "auth_backends.*",
            Kind.text("internal or oauth2"),
            null,
            "The backends that check logins, in order: auth_backends.1, auth_backends.2, … internal has the broker's"
                    + " own users; oauth2 takes the password as a token. Default: internal.");

    static final Option<String> HTTP_BACKENDS = new Option<>(
            "http_dispatch.auth_backends.*",
            Kind.text("internal or oauth2"),
            null,
            "The backends of the HTTP API. Default: auth_backends.");

    static final Option<String> CACHED_BACKEND = new Option<>(
            "auth_cache.cached_backend",
            Kind.text("internal or oauth2"),
            null,
            "The backend that the name cache stands for in auth_backends. Nothing is cached.");

    static final Option<String> CACHED_PARTS = new Option<>(
            "auth_cache.cached_backend.*",
            Kind.text("internal or oauth2"),
            null,
            "The parts authn and authz of auth_cache.cached_backend, which must name the same backend.");

    static final Option<Boolean> NO_HTTP_PASSWORDS = new Option<>(
            "management.disable_basic_auth",
            Kind.truth(),
            false,
            "Whether the HTTP API accepts only OAuth 2 tokens, and no passwords.");

    public static final Option<String> MECHANISMS = new Option<>(
            "auth_mechanisms.*",
            Kind.choice("PLAIN", "AMQPLAIN", "EXTERNAL", "ANONYMOUS"),
            null,
            "The SASL mechanisms offered to AMQP clients: auth_mechanisms.1, auth_mechanisms.2, … PLAIN"
                    + " and AMQPLAIN use a password. EXTERNAL uses the client certificate and needs"
                    + " ssl_options.verify = verify_peer. ANONYMOUS logs every client in as anonymous_login_user."
                    + " Default: PLAIN, AMQPLAIN and ANONYMOUS.");

    public static final Option<String> ANONYMOUS_USER = new Option<>(
            "anonymous_login_user",
            Kind.text("a name, or none"),
            "none",
            "The user that ANONYMOUS clients are logged in as. none disables anonymous logins.");

    public static final Option<String> ANONYMOUS_PASSWORD = new Option<>(
            "anonymous_login_pass", Kind.text("a password"), "guest", "The password of anonymous_login_user.");

    public static final Option<String> CERTIFICATE_NAME = new Option<>(
            "ssl_cert_login_from",
            Kind.choice("distinguished_name", "common_name", "subject_alternative_name", "subject_alt_name"),
            "distinguished_name",
            "The field of the client certificate that EXTERNAL uses as the user name. A distinguished name is "
                    + "written like CN=client,O=Example, with the common name first.");

    public static final Option<String> ALTERNATIVE_NAME = new Option<>(
            "ssl_cert_login_san_type",
            Kind.choice("dns", "ip", "email", "uri", "other_name"),
            "dns",
            "The type of subject alternative name (SAN) to use with subject_alternative_name.");

    public static final Option<Integer> ALTERNATIVE_INDEX = new Option<>(
            "ssl_cert_login_san_index",
            Kind.wholeNumber(0, 1000),
            0,
            "Which SAN of that type to use, counting from 0.");

    private LoginOptions() {}

    static List<Option<?>> all() {
        return List.of(
                BACKENDS,
                HTTP_BACKENDS,
                CACHED_BACKEND,
                CACHED_PARTS,
                NO_HTTP_PASSWORDS,
                MECHANISMS,
                ANONYMOUS_USER,
                ANONYMOUS_PASSWORD,
                CERTIFICATE_NAME,
                ALTERNATIVE_NAME,
                ALTERNATIVE_INDEX);
    }
}
