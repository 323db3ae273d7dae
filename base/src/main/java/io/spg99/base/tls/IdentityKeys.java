package io.spg99.base.tls;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.List;

/**
 * Reads the files of a {@link TlsIdentity}. Netty would load all of Bouncy Castle for this, and no class archive can
 * hold that library because its jars are signed.
 */
public final class IdentityKeys {

    /**
     * The type of key stores that never leave memory. PKCS12 would derive a key from their empty password, in 10,000
     * rounds each way.
     */
    public static final String STORE_TYPE = "JKS";

    private IdentityKeys() {}

    /** @param file PEM */
    public static List<X509Certificate> certificates(Path file) throws IOException, GeneralSecurityException {
        try (InputStream in = Files.newInputStream(file)) {
            return CertificateFactory.getInstance("X.509").generateCertificates(in).stream()
                    .map(X509Certificate.class::cast)
                    .toList();
        }
    }

    /** @param file PKCS#8 DER, of an EC or RSA key */
    public static PrivateKey privateKey(Path file) throws IOException, GeneralSecurityException {
        PKCS8EncodedKeySpec encoded = new PKCS8EncodedKeySpec(Files.readAllBytes(file));
        try {
            return KeyFactory.getInstance("EC").generatePrivate(encoded);
        } catch (InvalidKeySpecException e) {
            return KeyFactory.getInstance("RSA").generatePrivate(encoded);
        }
    }

    /** Whether the certificate verifies what the key signs. Keys other than EC and RSA never match. */
    public static boolean isPair(PrivateKey key, X509Certificate certificate) {
        try {
            Signature signature =
                    Signature.getInstance(key.getAlgorithm().equals("EC") ? "SHA256withECDSA" : "SHA256withRSA");
            signature.initSign(key);
            byte[] signed = signature.sign();
            signature.initVerify(certificate.getPublicKey());
            return signature.verify(signed);
        } catch (GeneralSecurityException e) {
            return false;
        }
    }

    public static void requirePair(PrivateKey key, List<X509Certificate> chain) throws KeyException {
        if (chain.isEmpty() || !isPair(key, chain.getFirst())) {
            throw new KeyException("the key does not belong to the certificate");
        }
    }
}
