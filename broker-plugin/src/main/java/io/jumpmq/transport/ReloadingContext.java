package io.jumpmq.transport;

import java.security.KeyManagementException;
import java.security.SecureRandom;
import java.util.function.Supplier;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLContextSpi;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLServerSocketFactory;
import javax.net.ssl.SSLSessionContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;

/**
 * An SSL context that creates each engine from the current certificates. Listeners and links keep it for their
 * lifetime. A reload replaces the underlying context and its session cache, so a peer cannot resume a session that was
 * verified against the old CA.
 */
final class ReloadingContext extends SSLContext {
    ReloadingContext(Supplier<SSLContext> current, SSLParameters parameters) {
        super(new Delegation(current, parameters), current.get().getProvider(), "TLS");
    }

    private static final class Delegation extends SSLContextSpi {
        private final Supplier<SSLContext> current;
        private final SSLParameters parameters;

        Delegation(Supplier<SSLContext> current, SSLParameters parameters) {
            this.current = current;
            this.parameters = parameters;
        }

        @Override
        protected void engineInit(KeyManager[] keys, TrustManager[] trust, SecureRandom random)
                throws KeyManagementException {
            throw new KeyManagementException("this context is initialized from its files");
        }

        @Override
        protected SSLEngine engineCreateSSLEngine() {
            return configured(current.get().createSSLEngine());
        }

        @Override
        protected SSLEngine engineCreateSSLEngine(String host, int port) {
            return configured(current.get().createSSLEngine(host, port));
        }

        private SSLEngine configured(SSLEngine engine) {
            engine.setSSLParameters(parameters);
            return engine;
        }

        @Override
        protected SSLSocketFactory engineGetSocketFactory() {
            return current.get().getSocketFactory();
        }

        @Override
        protected SSLServerSocketFactory engineGetServerSocketFactory() {
            return current.get().getServerSocketFactory();
        }

        @Override
        protected SSLSessionContext engineGetServerSessionContext() {
            return current.get().getServerSessionContext();
        }

        @Override
        protected SSLSessionContext engineGetClientSessionContext() {
            return current.get().getClientSessionContext();
        }
    }
}
