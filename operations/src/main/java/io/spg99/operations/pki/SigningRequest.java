package io.spg99.operations.pki;

import io.spg99.base.tls.TlsIdentity;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.PublicKey;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bouncycastle.asn1.ASN1UTF8String;
import org.bouncycastle.asn1.DERUTF8String;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.X500NameBuilder;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.operator.jcajce.JcaContentVerifierProviderBuilder;
import org.bouncycastle.pkcs.PKCSException;
import org.bouncycastle.pkcs.jcajce.JcaPKCS10CertificationRequest;
import org.bouncycastle.pkcs.jcajce.JcaPKCS10CertificationRequestBuilder;

/** A node's new key pair. The public key goes to the CA as a PKCS#10 request, which may also carry the node's name. */
public final class SigningRequest {

    private static final X500Name NOBODY = new X500Name("CN=node");

    /** A name is copied to every node. A host name is at most this long. */
    private static final int MAX_NAME_LENGTH = 253;

    private final KeyPair pair;
    private final String text;

    private SigningRequest(KeyPair pair, String text) {
        this.pair = pair;
        this.text = text;
    }

    public static SigningRequest make() throws IOException {
        return make(NOBODY);
    }

    /** For a machine that joins: the CA records the certificate under this name, to revoke it at a removal. */
    public static SigningRequest makeFor(String node) throws IOException {
        return make(new X500NameBuilder()
                .addRDN(BCStyle.UID, new DERUTF8String(node))
                .build());
    }

    private static SigningRequest make(X500Name subject) throws IOException {
        try {
            KeyPair pair = EcKeys.pair();
            byte[] request = new JcaPKCS10CertificationRequestBuilder(subject, pair.getPublic())
                    .build(new JcaContentSignerBuilder("SHA256withECDSA").build(pair.getPrivate()))
                    .getEncoded();
            return new SigningRequest(pair, Pem.text(Pem.REQUEST, request));
        } catch (GeneralSecurityException | OperatorCreationException e) {
            throw new IOException("this Java runtime cannot generate a key for a certificate", e);
        }
    }

    /** Returns the request in PEM. */
    public String text() {
        return text;
    }

    /** Returns several requests in PEM, by the names of their identities. */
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

    /** Returns the name given to {@link #makeFor}; empty if the request has none, or is invalid. */
    public static Optional<String> node(String text) {
        try {
            return Stream.of(new JcaPKCS10CertificationRequest(Pem.content(text))
                            .getSubject()
                            .getRDNs(BCStyle.UID))
                    .map(name -> ASN1UTF8String.getInstance(name.getFirst().getValue())
                            .getString())
                    .filter(name -> name.length() <= MAX_NAME_LENGTH)
                    .findFirst();
        } catch (IOException | IllegalArgumentException | IllegalStateException e) {
            return Optional.empty();
        }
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
