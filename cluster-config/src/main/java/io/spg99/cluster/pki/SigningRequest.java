package io.spg99.cluster.pki;

import io.spg99.storage.tls.TlsIdentity;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.PublicKey;
import java.util.Map;
import java.util.stream.Collectors;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.operator.jcajce.JcaContentVerifierProviderBuilder;
import org.bouncycastle.pkcs.PKCSException;
import org.bouncycastle.pkcs.jcajce.JcaPKCS10CertificationRequest;
import org.bouncycastle.pkcs.jcajce.JcaPKCS10CertificationRequestBuilder;

/** A node's new key pair. The public key goes to the CA as a PKCS#10 request, whose other fields are ignored. */
public final class SigningRequest {

    private static final X500Name NOBODY = new X500Name("CN=node");

    private final KeyPair pair;
    private final String text;

    private SigningRequest(KeyPair pair, String text) {
        this.pair = pair;
        this.text = text;
    }

    public static SigningRequest make() throws IOException {
        try {
            KeyPair pair = EcKeys.pair();
            byte[] request = new JcaPKCS10CertificationRequestBuilder(NOBODY, pair.getPublic())
                    .build(new JcaContentSignerBuilder("SHA256withECDSA").build(pair.getPrivate()))
                    .getEncoded();
            return new SigningRequest(pair, Pem.text(Pem.REQUEST, request));
        } catch (GeneralSecurityException | OperatorCreationException e) {
            throw new IOException("this Java runtime cannot generate a key for a certificate", e);
        }
    }

    /** PEM. */
    public String text() {
        return text;
    }

    /** The same for several, by the names of their identities. */
    public static Map<String, String> texts(Map<String, SigningRequest> requests) {
        return requests.entrySet().stream()
                .collect(Collectors.toMap(
                        Map.Entry::getKey, request -> request.getValue().text()));
    }

    /** Writes key and certificate, as {@link IssuedIdentities} and {@link PlatformPki} find them. */
    public void save(Path directory, String name, String certificate) throws IOException {
        TlsIdentity identity = PlatformPki.files(directory, name);
        PlatformPki.write(identity, pair.getPrivate(), certificate);
    }

    /**
     * Returns the public key of a request, after checking that the sender has the private key.
     *
     * @throws IOException with a message for the sender, if the request is invalid
     */
    public static PublicKey key(String text) throws IOException {
        try {
            JcaPKCS10CertificationRequest request = new JcaPKCS10CertificationRequest(Pem.content(text));
            PublicKey key = request.getPublicKey();
            if (!EcKeys.isOne(key)) {
                throw new IOException("its key must be an EC key on the curve P-256");
            }
            if (!request.isSignatureValid(new JcaContentVerifierProviderBuilder().build(key))) {
                throw new IOException("it is not signed with its own key");
            }
            return key;
        } catch (GeneralSecurityException
                | OperatorCreationException
                | PKCSException
                | IllegalArgumentException
                | IllegalStateException e) {
            throw new IOException("it is not a signing request (PKCS#10)", e);
        }
    }
}
