package io.spg99.storage.object;

import io.spg99.base.tls.IdentityKeys;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;

/** The CAs that an S3 server's certificate is verified with. */
public final class BucketTrust {

    private BucketTrust() {}

    /** @throws IOException if the file cannot be read or has no certificate */
    public static TrustManager[] read(Path file) throws IOException {
        try {
            KeyStore store = KeyStore.getInstance(IdentityKeys.STORE_TYPE);
            store.load(null, null);
            for (X509Certificate certificate : IdentityKeys.certificates(file)) {
                store.setCertificateEntry("ca-" + store.size(), certificate);
            }
            if (store.size() == 0) {
                throw new IOException("no certificate: file=" + file);
            }
            TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            trust.init(store);
            return trust.getTrustManagers();
        } catch (GeneralSecurityException e) {
            throw new IOException("no certificate: file=" + file, e);
        }
    }
}
