package io.spg99.base.tls;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.KeyStore.PrivateKeyEntry;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * The content of a {@link TlsIdentity}'s files at one moment. Call {@link #current} for each new connection: renewed
 * certificates, other CAs and revocations then apply without a restart. Open connections are not affected.
 */
public final class LoadedIdentity {

    /** A session ticket stands for the peer's certificate for this long. */
    private static final int SESSION_SECONDS = 3600;

    private static final char[] NO_PASSWORD = {};

    /** A process has a few identities. The key is the paths of the certificate, its key and the CA. */
    private static final Map<List<Path>, Follower> FOLLOWERS = new ConcurrentHashMap<>();

    private final PrivateKeyEntry own;
    private final PeerTrust trust;

    /** Null until first used. */
    private volatile @Nullable SSLContext context;

    private LoadedIdentity(PrivateKeyEntry own, PeerTrust trust) {
        this.own = own;
        this.trust = trust;
    }

    /** Returns the same object until a file changes. See {@link FollowedFiles#get}. */
    public static LoadedIdentity current(TlsIdentity identity) throws IOException {
        return current(identity.certificate(), identity.keyDer(), identity.ca());
    }

    public static LoadedIdentity current(Path certificate, Path keyDer, Path ca) throws IOException {
        return FOLLOWERS
                .computeIfAbsent(List.of(certificate, keyDer, ca), paths -> new Follower(certificate, keyDer, ca))
                .current();
    }

    public PrivateKeyEntry own() {
        return own;
    }

    public PrivateKey key() {
        return own.getPrivateKey();
    }

    public List<X509Certificate> chain() {
        return List.of((X509Certificate[]) own.getCertificateChain());
    }

    public PeerTrust trust() {
        return trust;
    }

    /**
     * Returns the context for clients and servers. Sessions are resumed only within one context, so none outlives a
     * revocation.
     */
    public SSLContext context() throws IOException {
        SSLContext known = context;
        if (known == null) {
            known = newContext();
            context = known;
        }
        return known;
    }

    private SSLContext newContext() throws IOException {
        try {
            KeyStore store = KeyStore.getInstance(IdentityKeys.STORE_TYPE);
            store.load(null, null);
            store.setKeyEntry("own", key(), NO_PASSWORD, own.getCertificateChain());
            KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
            keys.init(store, NO_PASSWORD);
            SSLContext made = SSLContext.getInstance("TLS");
            made.init(keys.getKeyManagers(), new TrustManager[] {trust}, null);
            made.getClientSessionContext().setSessionTimeout(SESSION_SECONDS);
            return made;
        } catch (GeneralSecurityException e) {
            throw new IOException("the node's certificate cannot be used: " + e.getMessage(), e);
        }
    }

    /**
     * Reloads the key pair and the trusted certificates separately, so that a damaged key does not delay a revocation.
     */
    private static final class Follower {

        private final FollowedFiles<PrivateKeyEntry> own;
        private final FollowedFiles<PeerTrust> trust;
        private volatile @Nullable LoadedIdentity latest;

        Follower(Path certificate, Path keyDer, Path ca) {
            own = new FollowedFiles<>(List.of(certificate, keyDer), replacing -> {
                PrivateKey key = IdentityKeys.privateKey(keyDer);
                List<X509Certificate> chain = IdentityKeys.certificates(certificate);
                if (replacing) {
                    IdentityKeys.requirePair(key, chain);
                }
                return new PrivateKeyEntry(key, chain.toArray(X509Certificate[]::new));
            });
            trust = new FollowedFiles<>(List.of(ca, RevokedSerials.beside(ca)), replacing -> PeerTrust.read(ca));
        }

        LoadedIdentity current() throws IOException {
            PrivateKeyEntry pair = own.get();
            PeerTrust peers = trust.get();
            LoadedIdentity known = latest;
            if (known == null || !known.own.equals(pair) || !known.trust.equals(peers)) {
                known = new LoadedIdentity(pair, peers);
                latest = known;
            }
            return known;
        }
    }
}
