package io.spg99.operations.pki;

import io.spg99.base.tls.LoadedIdentity;
import io.spg99.base.tls.TlsIdentity;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore.PrivateKeyEntry;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the API's certificate for each handshake. A client that names the platform's CA in the TLS extension
 * {@code certificate_authorities} gets the generated certificate. Other clients get the operator's, if there is one.
 */
public final class ApiCertificates extends X509ExtendedKeyManager {

    /** A handshake asks for the key and the chain separately, so a replaced pair must stay for a moment. */
    private static final int KEPT_PAIRS = 4;

    private final TlsIdentity generated;

    /** The pairs that were chosen last, by alias; the newest comes last. */
    private final SequencedMap<String, PrivateKeyEntry> chosen = new LinkedHashMap<>();

    private volatile Optional<PrivateKeyEntry> operators = Optional.empty();

    /** Shows the generated certificate to every client, until {@link #use} is called. */
    public ApiCertificates(TlsIdentity identity) throws IOException {
        generated = identity;
        remember(LoadedIdentity.current(identity).own());
    }

    public ApiCertificates(TlsIdentity identity, PrivateKeyEntry operators) throws IOException {
        this(identity);
        use(operators);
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
    public void use(PrivateKeyEntry operators) {
        this.operators = Optional.of(operators);
    }

    private synchronized String remember(PrivateKeyEntry pair) {
        String alias = Integer.toString(System.identityHashCode(pair));
        chosen.putLast(alias, pair);
        if (chosen.size() > KEPT_PAIRS) {
            chosen.pollFirstEntry();
        }
        return alias;
    }

    private synchronized PrivateKeyEntry pair(String alias) {
        return Objects.requireNonNull(chosen.get(alias));
    }

    @Override
    public @Nullable String chooseEngineServerAlias(
            String keyType, Principal @Nullable [] issuers, @Nullable SSLEngine engine) {
        LoadedIdentity platform = platform();
        boolean namesPlatform = issuers != null
                && platform.trust().authorities().stream()
                        .anyMatch(ca -> List.of(issuers).contains(ca.getSubjectX500Principal()));
        PrivateKeyEntry pair = namesPlatform ? platform.own() : operators.orElse(platform.own());
        return pair.getPrivateKey().getAlgorithm().equals(keyType) ? remember(pair) : null;
    }

    private LoadedIdentity platform() {
        try {
            return LoadedIdentity.current(generated);
        } catch (IOException e) {
            throw new UncheckedIOException("the constructor has loaded these files", e);
        }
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
