package io.spg99.gateway.tls;

import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.spg99.base.tls.IdentityKeys;
import io.spg99.base.tls.PeerTrust;
import io.spg99.gateway.login.ServerEndPoint;
import io.spg99.gateway.settings.GatewaySettings;
import io.spg99.pgwire.Protocol;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore.PrivateKeyEntry;
import java.security.cert.X509Certificate;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The TLS contexts for clients and for backends. They use TLS 1.3 and 1.2, with BoringSSL if its native library loads,
 * and otherwise with the JDK's provider. Clients resume their sessions, which is Netty's default, until the certificate
 * changes. Sessions are not resumed towards backends: PostgreSQL issues no tickets and keeps no session cache.
 */
public final class TlsContexts {

    private static final String[] VERSIONS = {"TLSv1.3", "TLSv1.2"};

    /** A certificate for clients, with the hash of {@link ServerEndPoint} that binds a login to it. */
    public static final class Shown {
        public final SslContext context;
        private final byte[] endPoint;

        private Shown(SslContextBuilder builder, X509Certificate certificate) throws IOException {
            context = builder.sslProvider(provider())
                    .protocols(VERSIONS)
                    .applicationProtocolConfig(alpn())
                    .build();
            endPoint = ServerEndPoint.of(certificate);
        }

        public byte[] endPoint() {
            return endPoint.clone();
        }
    }

    public final Shown generated;
    public final Optional<Shown> operators;
    public final SslContext backend;

    private TlsContexts(Shown generated, Optional<Shown> operators, SslContext backend) {
        this.generated = generated;
        this.operators = operators;
        this.backend = backend;
    }

    /**
     * @param serverName the name that the client has asked for (SNI), or null
     */
    public Shown shownTo(@Nullable String serverName) {
        return Protocol.PLATFORM_SERVER_NAME.equals(serverName) ? generated : operators.orElse(generated);
    }

    TlsContexts withOperators(Optional<PrivateKeyEntry> pair) throws IOException {
        return pair.isEmpty() ? this : new TlsContexts(generated, Optional.of(shown(pair.get())), backend);
    }

    private static Shown shown(PrivateKeyEntry pair) throws IOException {
        X509Certificate[] chain = (X509Certificate[]) pair.getCertificateChain();
        return new Shown(
                SslContextBuilder.forServer(pair.getPrivateKey(), chain).keyStoreType(IdentityKeys.STORE_TYPE),
                chain[0]);
    }

    public static SslProvider provider() {
        return OpenSsl.isAvailable() ? SslProvider.OPENSSL : SslProvider.JDK;
    }

    /**
     * Reads the generated files.
     *
     * @param checkPairs whether to make sure that each key belongs to its certificate
     * @throws IOException if one of them cannot be read or does not hold what it should
     */
    static TlsContexts load(GatewaySettings.TlsFiles files, boolean checkPairs) throws IOException {
        KeyFiles shown = new KeyFiles(files.serverCertificate(), files.serverKey());
        KeyFiles client = new KeyFiles(files.clientCertificate(), files.clientKey());
        try {
            Shown generated =
                    new Shown(shown.forServer(checkPairs), shown.chain().getFirst());
            SslContext backend = client.forClient(checkPairs)
                    .trustManager(PeerTrust.read(files.backendCa()))
                    .endpointIdentificationAlgorithm("HTTPS")
                    .sslProvider(provider())
                    .protocols(VERSIONS)
                    .applicationProtocolConfig(alpn())
                    .build();
            return new TlsContexts(generated, Optional.empty(), backend);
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
