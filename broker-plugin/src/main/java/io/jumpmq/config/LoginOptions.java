package io.jumpmq.config;

import java.util.List;

/** How AMQP clients may log in. */
public final class LoginOptions {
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
                MECHANISMS, ANONYMOUS_USER, ANONYMOUS_PASSWORD, CERTIFICATE_NAME, ALTERNATIVE_NAME, ALTERNATIVE_INDEX);
    }
}
