package io.jumpmq.management.http;

import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;

/**
 * The TLS settings of an HTTPS listener.
 *
 * @param context has the server's certificate and key
 * @param parameters the protocols, and whether clients must present a certificate
 */
public record Https(SSLContext context, SSLParameters parameters) {}
