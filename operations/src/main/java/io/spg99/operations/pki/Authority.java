package io.spg99.operations.pki;

import io.spg99.base.tls.IdentityKeys;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.SignatureException;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.List;
import java.util.Optional;

/** A CA's certificate with its private key. */
record Authority(X509Certificate certificate, PrivateKey key) {

    private static final String ALGORITHM = "SHA256withECDSA";

    /** Returns the CA that issues certificates. During a rotation, the key says which of the two that is. */
    static Authority read(Path directory) throws IOException {
        try {
            PrivateKey key = key(Files.readString(directory.resolve(PlatformPki.CA_KEY)));
            List<X509Certificate> trusted = new CaFiles(directory).certificates();
            return trusted.size() == 1
                    ? new Authority(trusted.getFirst(), key)
                    : among(trusted, key)
                            .orElseThrow(() -> new IOException(
                                    "ca.key belongs to no certificate in ca.crt: directory=" + directory));
        } catch (GeneralSecurityException e) {
            throw new IOException("cannot open the certificate authority: directory=" + directory, e);
        }
    }

    /** @param pem PKCS#8 */
    static PrivateKey key(String pem) throws IOException, GeneralSecurityException {
        return KeyFactory.getInstance("EC").generatePrivate(new PKCS8EncodedKeySpec(Pem.content(pem)));
    }

    /** Finds the certificate that belongs to a key. */
    static Optional<Authority> among(List<X509Certificate> certificates, PrivateKey key) {
        return certificates.stream()
                .filter(certificate -> IdentityKeys.isPair(key, certificate))
                .findFirst()
                .map(certificate -> new Authority(certificate, key));
    }

    byte[] sign(byte[] content) throws GeneralSecurityException {
        Signature signer = Signature.getInstance(ALGORITHM);
        signer.initSign(key);
        signer.update(content);
        return signer.sign();
    }

    static boolean verifies(X509Certificate signer, byte[] content, byte[] signature) throws GeneralSecurityException {
        Signature verifier = Signature.getInstance(ALGORITHM);
        verifier.initVerify(signer.getPublicKey());
        verifier.update(content);
        try {
            return verifier.verify(signature);
        } catch (SignatureException malformed) {
            return false;
        }
    }

    String keyText() {
        return Pem.text(Pem.PRIVATE_KEY, key.getEncoded());
    }

    @Override
    public String toString() {
        return "Authority[]";
    }
}
