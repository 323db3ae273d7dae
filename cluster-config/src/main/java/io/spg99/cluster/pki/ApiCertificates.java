package io.spg99.cluster.pki;

import io.spg99.storage.tls.TlsIdentity;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.security.GeneralSecurityException;
import java.security.KeyStore.PrivateKeyEntry;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the API's certificate for each handshake. A client that names the platform's CA in the TLS extension
 * {@code certificate_authorities} gets the generated certificate. Every other client gets the operator's.
 */
public final class ApiCertificates extends X509ExtendedKeyManager {

    private static final String GENERATED = "generated";

    private final Principal platformCa;

    /** A handshake asks for the key and the chain separately, so a replaced pair stays until the next replacement. */
    private record Pairs(int version, PrivateKeyEntry current, PrivateKeyEntry previous) {}

    private final PrivateKeyEntry generated;
    private volatile Pairs own;

    public ApiCertificates(TlsIdentity identity, PrivateKeyEntry operators) throws IOException {
        generated = PemPair.parse(Files.readString(identity.certificate()), Files.readString(identity.key()));
        platformCa = ((X509Certificate) generated.getCertificate()).getIssuerX500Principal();
        own = new Pairs(0, operators, operators);
    }

    public SSLContext context() throws IOException {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(new KeyManager[] {this}, null, null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new IOException("this Java runtime does not support TLS", e);
        }
    }

    /** New handshakes use this pair. Open connections are not affected. */
    public synchronized void use(PrivateKeyEntry operators) {
        Pairs before = own;
        if (!operators.equals(before.current())) {
            own = new Pairs(before.version() + 1, operators, before.current());
        }
    }

    private PrivateKeyEntry pair(String alias) {
        if (alias.equals(GENERATED)) {
            return generated;
        }
        Pairs pairs = own;
        return alias.equals(String.valueOf(pairs.version())) ? pairs.current() : pairs.previous();
    }

    @Override
    public @Nullable String chooseEngineServerAlias(
            String keyType, Principal @Nullable [] issuers, @Nullable SSLEngine engine) {
        String alias =
                issuers != null && List.of(issuers).contains(platformCa) ? GENERATED : String.valueOf(own.version());
        return pair(alias).getPrivateKey().getAlgorithm().equals(keyType) ? alias : null;
    }

    @Override
    public @Nullable String chooseServerAlias(String keyType, Principal @Nullable [] issuers, Socket socket) {
        return chooseEngineServerAlias(keyType, issuers, null);
    }

    @Override
    public X509Certificate[] getCertificateChain(String alias) {
        return (X509Certificate[]) pair(alias).getCertificateChain();
    }

    @Override
    public PrivateKey getPrivateKey(String alias) {
        return pair(alias).getPrivateKey();
    }

    @Override
    public String[] getServerAliases(String keyType, Principal[] issuers) {
        return Stream.ofNullable(chooseEngineServerAlias(keyType, issuers, null))
                .toArray(String[]::new);
    }

    @Override
    public String[] getClientAliases(String keyType, Principal[] issuers) {
        return new String[0];
    }

    @Override
    public @Nullable String chooseClientAlias(String[] keyTypes, Principal[] issuers, Socket socket) {
        return null;
    }
}
