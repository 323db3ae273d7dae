package io.spg99.operations.pki;

import io.spg99.base.tls.IdentityKeys;
import java.io.IOException;
import java.io.StringReader;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore.PrivateKeyEntry;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.openssl.PEMEncryptedKeyPair;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.pkcs.PKCS8EncryptedPrivateKeyInfo;

/** Reads a certificate chain and its key from PEM as common tools write it. No message quotes the key. */
final class PemPair {

    private static final Set<String> KEY_TYPES = Set.of("RSA", "EC");

    private PemPair() {}

    /** @throws IOException with a message that names the cause and what to do */
    static PrivateKeyEntry parse(String certificates, String key) throws IOException {
        List<X509Certificate> chain = chain(certificates);
        PrivateKeyInfo info = key(key);
        X509Certificate own = chain.getFirst();
        String algorithm = own.getPublicKey().getAlgorithm();
        if (!KEY_TYPES.contains(algorithm)) {
            throw new IOException("the certificate has a key of type " + algorithm + ": use an RSA or EC key");
        }
        PrivateKey matching = matching(info, own)
                .orElseThrow(() -> new IOException("the key does not belong to the first certificate in the file (%s):"
                                .formatted(own.getSubjectX500Principal())
                        + " use its key, and put the server's certificate before those of the CAs"));
        return new PrivateKeyEntry(matching, chain.toArray(X509Certificate[]::new));
    }

    private static List<X509Certificate> chain(String text) throws IOException {
        List<X509Certificate> chain = new ArrayList<>();
        for (Object object : objects(text, "certificate")) {
            if (object instanceof X509CertificateHolder certificate) {
                try {
                    chain.add(new JcaX509CertificateConverter().getCertificate(certificate));
                } catch (GeneralSecurityException e) {
                    throw new IOException("the certificate file has a certificate that Java cannot read", e);
                }
            }
        }
        if (chain.isEmpty()) {
            throw new IOException("the certificate file has no PEM certificate (BEGIN CERTIFICATE):"
                    + " convert DER with 'openssl x509 -inform der'");
        }
        return chain;
    }

    private static PrivateKeyInfo key(String text) throws IOException {
        for (Object object : objects(text, "key")) {
            if (object instanceof PrivateKeyInfo pkcs8) {
                return pkcs8;
            }
            if (object instanceof PEMKeyPair traditional) {
                return traditional.getPrivateKeyInfo();
            }
            if (object instanceof PEMEncryptedKeyPair || object instanceof PKCS8EncryptedPrivateKeyInfo) {
                throw new IOException("the key is encrypted: remove its passphrase with 'openssl pkey'");
            }
        }
        throw new IOException("the key file has no PEM private key: convert DER with 'openssl pkey -inform der'");
    }

    private static List<Object> objects(String text, String file) throws IOException {
        List<Object> objects = new ArrayList<>();
        // Indentation, or the byte order mark of one of several joined files, would hide the first line of a block.
        String plain = text.replace("\uFEFF", "").lines().map(String::strip).collect(Collectors.joining("\n"));
        try (PEMParser parser = new PEMParser(new StringReader(plain))) {
            for (Object object = parser.readObject(); object != null; object = parser.readObject()) {
                objects.add(object);
            }
        } catch (IOException | RuntimeException e) {
            throw new IOException("the " + file + " file is incomplete or is not valid PEM: copy it again", e);
        }
        return objects;
    }

    /** Returns the key if the certificate verifies what it signs. */
    private static Optional<PrivateKey> matching(PrivateKeyInfo info, X509Certificate certificate) throws IOException {
        String algorithm = certificate.getPublicKey().getAlgorithm();
        try {
            PrivateKey key =
                    KeyFactory.getInstance(algorithm).generatePrivate(new PKCS8EncodedKeySpec(info.getEncoded()));
            return Optional.of(key).filter(found -> IdentityKeys.isPair(found, certificate));
        } catch (GeneralSecurityException e) {
            return Optional.empty();
        }
    }
}
