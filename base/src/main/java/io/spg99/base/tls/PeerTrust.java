package io.spg99.base.tls;

import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;

/** Accepts a certificate that one of the platform's CAs has issued, unless it is revoked. It is immutable. */
public final class PeerTrust extends X509ExtendedTrustManager {

    private final List<X509Certificate> authorities;
    private final RevokedSerials revoked;
    private final X509ExtendedTrustManager standard;

    public PeerTrust(List<X509Certificate> authorities, RevokedSerials revoked)
            throws IOException, GeneralSecurityException {
        if (authorities.isEmpty()) {
            throw new CertificateException("there is no CA certificate");
        }
        this.authorities = List.copyOf(authorities);
        this.revoked = revoked;
        KeyStore trusted = KeyStore.getInstance(IdentityKeys.STORE_TYPE);
        trusted.load(null, null);
        for (int i = 0; i < authorities.size(); i++) {
            trusted.setCertificateEntry("ca" + i, authorities.get(i));
        }
        TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(trusted);
        standard = (X509ExtendedTrustManager) factory.getTrustManagers()[0];
    }

    /** @param ca PEM, with one or more certificates */
    public static PeerTrust read(Path ca) throws IOException, GeneralSecurityException {
        return new PeerTrust(IdentityKeys.certificates(ca), RevokedSerials.read(RevokedSerials.beside(ca)));
    }

    public List<X509Certificate> authorities() {
        return authorities;
    }

    public RevokedSerials revoked() {
        return revoked;
    }

    private X509Certificate[] unrevoked(X509Certificate[] chain) throws CertificateException {
        if (chain.length > 0 && revoked.contains(chain[0])) {
            throw new CertificateException("the certificate belongs to a node that was removed: subject=%s serial=%s"
                    .formatted(chain[0].getSubjectX500Principal(), chain[0].getSerialNumber()));
        }
        return chain;
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return standard.getAcceptedIssuers();
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        standard.checkClientTrusted(unrevoked(chain), authType);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        standard.checkClientTrusted(unrevoked(chain), authType, socket);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        standard.checkClientTrusted(unrevoked(chain), authType, engine);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        standard.checkServerTrusted(unrevoked(chain), authType);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        standard.checkServerTrusted(unrevoked(chain), authType, socket);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        standard.checkServerTrusted(unrevoked(chain), authType, engine);
    }
}
