package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.rabbitmq.client.AuthenticationFailureException;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.DefaultSaslConfig;
import com.rabbitmq.client.LongString;
import com.rabbitmq.client.SaslConfig;
import com.rabbitmq.client.SaslMechanism;
import com.rabbitmq.client.amqp.AmqpException;
import com.rabbitmq.client.amqp.Connection;
import com.rabbitmq.client.amqp.ConnectionBuilder;
import com.rabbitmq.client.amqp.ConnectionSettings;
import com.rabbitmq.client.amqp.Environment;
import com.rabbitmq.client.amqp.impl.AmqpEnvironmentBuilder;
import com.rabbitmq.client.impl.LongStringHelper;
import io.jumpmq.security.CertificateName;
import io.jumpmq.security.CertificateName.Alternative;
import io.jumpmq.security.CertificateName.Source;
import io.jumpmq.security.Credentials;
import io.jumpmq.security.Mechanism;
import io.jumpmq.security.Mechanisms;
import io.jumpmq.transport.Tls;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** RabbitMQ's clients for both protocols log in without a password. */
class LoginsTest {
    private static final InetSocketAddress ANY_PORT = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);

    @TempDir
    private static Path directory;

    private static TestCertificate server;
    private static TestCertificate client;

    @BeforeAll
    static void makeCertificates() throws Exception {
        server = TestCertificate.of(directory, "server", 90);
        client = TestCertificate.of(directory, "client", 90);
    }

    private static Mechanisms external(CertificateName name) {
        return new Mechanisms(List.of(Mechanism.PLAIN, Mechanism.EXTERNAL), name, null);
    }

    /** Starts a broker that trusts the client's certificate, and has a user with this name. */
    private static JumpMq start(Mechanisms mechanisms, String user) throws IOException {
        return JumpMq.builder()
                .port(-1)
                .listen(ANY_PORT, Tls.load(server.certificate(), server.key(), client.certificate(), true, false))
                .user(user, "a password that nobody sends")
                .mechanisms(mechanisms)
                .start();
    }

    /** Logs in by AMQP 0-9-1. */
    private static void old(JumpMq broker, @Nullable SSLContext tls, SaslConfig sasl) throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setHost("localhost");
        factory.setPort(broker.port());
        factory.setSaslConfig(sasl);
        if (tls != null) {
            factory.useSslProtocol(tls);
        }
        factory.newConnection().close();
    }

    /** Logs in by AMQP 1.0. */
    private static void current(JumpMq broker, @Nullable SSLContext tls, String mechanism) {
        try (Environment environment = new AmqpEnvironmentBuilder().build()) {
            ConnectionBuilder builder = environment
                    .connectionBuilder()
                    .host("localhost")
                    .port(broker.port())
                    .saslMechanism(mechanism);
            if (tls != null) {
                builder.tls().sslContext(tls).hostnameVerification(false);
            }
            try (Connection connection = builder.build()) {
                connection.management().queue("q").declare();
            }
        }
    }

    @Test
    @Tag("slow")
    void aClientLogsInWithItsCertificate() throws Exception {
        for (CertificateName name : List.of(
                CertificateName.DEFAULT,
                new CertificateName(Source.COMMON_NAME, Alternative.DNS, 0),
                new CertificateName(Source.SUBJECT_ALTERNATIVE_NAME, Alternative.DNS, 0))) {
            String user = switch (name.source()) {
                case DISTINGUISHED_NAME -> "CN=client";
                case COMMON_NAME -> "client";
                case SUBJECT_ALTERNATIVE_NAME -> "localhost";
            };
            try (JumpMq broker = start(external(name), user)) {
                SSLContext tls = server.trust(client);
                old(broker, tls, DefaultSaslConfig.EXTERNAL);
                old(broker, tls, DefaultSaslConfig.EXTERNAL); // The second login resumes the TLS session.
                current(broker, tls, ConnectionSettings.SASL_MECHANISM_EXTERNAL);
            }
        }
    }

    @Test
    void aCertificateThatNamesNoUserIsRefused() throws Exception {
        try (JumpMq broker = start(external(CertificateName.DEFAULT), "CN=somebody else")) {
            refused(broker, server.trust(client));
        }
        try (JumpMq broker =
                start(external(new CertificateName(Source.SUBJECT_ALTERNATIVE_NAME, Alternative.DNS, 1)), "client")) {
            refused(broker, server.trust(client));
        }
    }

    @Test
    void anExternalLoginWithoutACertificateIsRefused() throws Exception {
        try (JumpMq broker = start(external(CertificateName.DEFAULT), "CN=client")) {
            refused(broker, server.trust());
        }
    }

    private static void refused(JumpMq broker, SSLContext tls) {
        assertThatThrownBy(() -> old(broker, tls, DefaultSaslConfig.EXTERNAL))
                .isInstanceOf(AuthenticationFailureException.class);
        assertThatThrownBy(() -> current(broker, tls, ConnectionSettings.SASL_MECHANISM_EXTERNAL))
                .isInstanceOf(AmqpException.AmqpSecurityException.class);
    }

    @Test
    void anExternalLoginWithoutTlsIsRefused() throws Exception {
        try (JumpMq broker = JumpMq.builder()
                .port(0)
                .mechanisms(external(CertificateName.DEFAULT))
                .start()) {
            assertThatThrownBy(() -> old(broker, null, DefaultSaslConfig.EXTERNAL))
                    .isInstanceOf(IOException.class);
        }
    }

    /** The SASL mechanism ANONYMOUS, which the Java client lacks. */
    private static @Nullable SaslMechanism anonymous(String[] offered) {
        assertThat(offered).contains("ANONYMOUS");
        return new SaslMechanism() {
            @Override
            public String getName() {
                return "ANONYMOUS";
            }

            @Override
            public LongString handleChallenge(@Nullable LongString challenge, String username, String password) {
                return LongStringHelper.asLongString("");
            }
        };
    }

    @Test
    void anAnonymousLoginActsAsTheConfiguredUser() throws Exception {
        Mechanisms mechanisms = new Mechanisms(
                List.of(Mechanism.ANONYMOUS), CertificateName.DEFAULT, new Credentials("guest", "guest"));
        try (JumpMq broker = JumpMq.builder().port(0).mechanisms(mechanisms).start()) {
            old(broker, null, LoginsTest::anonymous);
            current(broker, null, ConnectionSettings.SASL_MECHANISM_ANONYMOUS);
            assertThatThrownBy(() -> old(broker, null, DefaultSaslConfig.PLAIN))
                    .hasMessageContaining("server offered [ANONYMOUS]");
        }
    }
}
