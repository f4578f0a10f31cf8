package io.jumpmq.app;

import io.jumpmq.management.ManagementServer;
import io.jumpmq.management.http.HttpThreads;
import io.jumpmq.management.http.Https;
import io.jumpmq.management.metrics.PrometheusServer;
import io.jumpmq.management.node.Control;
import io.jumpmq.management.node.Node;
import io.jumpmq.security.Authenticator;
import io.jumpmq.session.SocketBudget;
import io.jumpmq.transport.ProcessDescriptors;
import io.jumpmq.transport.Tls;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A broker's management server and Prometheus server, each of which runs only if it is configured. */
final class HttpServers implements AutoCloseable {
    private final HttpThreads threads;
    private final Node first;
    private final Authenticator authenticator;
    private final Control control;
    private final JumpMq.Builder settings;
    private @Nullable LocalAccess local;
    private @Nullable ManagementServer management;
    private @Nullable PrometheusServer prometheus;

    private HttpServers(Node first, Authenticator authenticator, Control control, JumpMq.Builder settings)
            throws IOException {
        this.threads = new HttpThreads(SocketBudget.httpShare(new ProcessDescriptors().limit()));
        this.first = first;
        this.authenticator = authenticator;
        this.control = control;
        this.settings = settings;
    }

    /** Starts the configured listeners, and adds them with their actual ports to {@code listening}. */
    static HttpServers start(
            Node node, Authenticator authenticator, Control control, JumpMq.Builder settings, List<Listener> listening)
            throws IOException {
        HttpServers servers = new HttpServers(node, authenticator, control, settings);
        try {
            for (Listener listener : settings.http) {
                listening.add(listener.at(servers.listen(listener)));
            }
            return servers;
        } catch (IOException e) {
            servers.close();
            throw e;
        }
    }

    private int listen(Listener listener) throws IOException {
        Tls tls = listener.tls();
        Https https = tls == null ? null : new Https(tls.context(), tls.parameters());
        if (listener.service() == Listener.Service.MANAGEMENT) {
            return listenForManagement(listener, https);
        }
        if (prometheus == null) {
            prometheus = new PrometheusServer(threads, settings.httpPaths.metrics());
            prometheus.serve(first);
        }
        return prometheus.listen(listener.address(), https);
    }

    private int listenForManagement(Listener listener, @Nullable Https https) throws IOException {
        if (management == null) {
            String prefix = settings.httpPaths.management();
            management = new ManagementServer(threads, first, authenticator, control, prefix, settings.cors);
            local = settings.localLogin == null ? null : new LocalAccess(management, prefix, settings.localLogin);
        }
        if (local == null) {
            return management.listen(listener.address(), https);
        }
        // Write the files for LocalAccess before listening. Otherwise a local CLI command that is waiting for the port
        // could connect before it can read the login secret, and be refused.
        local.publish(listener);
        int port = management.listen(listener.address(), https);
        local.publish(listener.at(port));
        return port;
    }

    /** Serves a restarted broker's node in place of the previous one. */
    void serve(Node node, Authenticator itsAuthenticator) {
        if (management != null) {
            management.serve(node, itsAuthenticator);
        }
        if (prometheus != null) {
            prometheus.serve(node);
        }
    }

    /**
     * Keeps the servers running after an operator has stopped the broker, so that it can be started again through the
     * API.
     *
     * @param dormant a stand-in for the stopped node, which knows only its users
     */
    void pause(Node dormant, Authenticator itsAuthenticator) {
        if (management != null) {
            management.pause(dormant, itsAuthenticator);
        }
        if (prometheus != null) {
            prometheus.pause();
        }
    }

    @Override
    public void close() {
        if (local != null) {
            local.close();
        }
        if (management != null) {
            management.close();
        }
        if (prometheus != null) {
            prometheus.close();
        }
        threads.close();
    }
}
