package io.spg99.gateway.server;

import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslProvider;
import io.spg99.gateway.login.ServerEndPoint;
import io.spg99.gateway.wire.Protocol;
import java.io.IOException;
import java.security.GeneralSecurityException;

/**
 * TLS towards clients and towards backends: 1.3 and 1.2, BoringSSL where its native library loads, else the JDK's.
 * Clients resume their sessions, as Netty has it by default, until the certificate changes. Sessions are not resumed towards
 * backends: PostgreSQL issues no tickets and keeps no session cache.
 */
final class TlsContexts {

    private static final String[] VERSIONS = {"TLSv1.3", "TLSv1.2"};

    final SslContext server;
    final SslContext backend;
    /** See {@link ServerEndPoint}. */
    private final byte[] endPoint;

    private TlsContexts(SslContext server, SslContext backend, byte[] endPoint) {
        this.server = server;
        this.backend = backend;
        this.endPoint = endPoint;
    }

    byte[] endPoint() {
        return endPoint.clone();
    }

    static SslProvider provider() {
        return OpenSsl.isAvailable() ? SslProvider.OPENSSL : SslProvider.JDK;
    }

    /**
     * Reads the files.
     *
     * @throws IOException if one of them cannot be read or does not hold what it should
     */
    static TlsContexts load(GatewaySettings.TlsFiles files) throws IOException {
        KeyFiles shown = new KeyFiles(files.serverCertificate(), files.serverKey());
        try {
            SslContext server = shown.forServer()
                    .sslProvider(provider())
                    .protocols(VERSIONS)
                    .applicationProtocolConfig(alpn())
                    .build();
            SslContext backend = new KeyFiles(files.clientCertificate(), files.clientKey())
                    .forClient()
                    .trustManager(files.backendCa().toFile())
                    .endpointIdentificationAlgorithm("HTTPS")
                    .sslProvider(provider())
                    .protocols(VERSIONS)
                    .applicationProtocolConfig(alpn())
                    .build();
            return new TlsContexts(
                    server, backend, ServerEndPoint.of(shown.chain().getFirst()));
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            throw new IOException(
                    "cannot use the Gateway's certificates, certificate=" + files.serverCertificate() + " client="
                            + files.clientCertificate() + " ca=" + files.backendCa(),
                    e);
        }
    }

    private static ApplicationProtocolConfig alpn() {
        return new ApplicationProtocolConfig(
                ApplicationProtocolConfig.Protocol.ALPN,
                ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
                ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
                Protocol.ALPN);
    }
}
