package io.spg99.gateway.tls;

import io.netty.handler.ssl.SslContextBuilder;
import io.spg99.base.tls.IdentityKeys;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * A certificate chain and its key, both in PEM. This class reads keys of the platform's own kind, and leaves all others
 * to Netty. Netty loads all of Bouncy Castle to read a key, and no class archive can hold that library, because its
 * jars are signed.
 */
record KeyFiles(Path certificate, Path key) {

    private static final Pattern PKCS8 = Pattern.compile("-----BEGIN PRIVATE KEY-----([^-]+)-----END");
    private static final Pattern CERTIFICATE = Pattern.compile("-----BEGIN [^-]*CERTIFICATE-----([^-]+)-----END");

    /** @param checkPair whether to make sure that a key of the platform's kind belongs to the certificate */
    SslContextBuilder forServer(boolean checkPair) throws IOException, GeneralSecurityException {
        Optional<PrivateKey> own = ownKind();
        SslContextBuilder server = own.isPresent()
                ? SslContextBuilder.forServer(own.get(), chainOf(own.get(), checkPair))
                : SslContextBuilder.forServer(certificate.toFile(), key.toFile());
        return server.keyStoreType(IdentityKeys.STORE_TYPE);
    }

    SslContextBuilder forClient(boolean checkPair) throws IOException, GeneralSecurityException {
        Optional<PrivateKey> own = ownKind();
        SslContextBuilder client = SslContextBuilder.forClient().keyStoreType(IdentityKeys.STORE_TYPE);
        return own.isPresent()
                ? client.keyManager(own.get(), chainOf(own.get(), checkPair))
                : client.keyManager(certificate.toFile(), key.toFile());
    }

    private List<X509Certificate> chainOf(PrivateKey own, boolean checkPair)
            throws IOException, GeneralSecurityException {
        List<X509Certificate> chain = chain();
        if (checkPair) {
            IdentityKeys.requirePair(own, chain);
        }
        return chain;
    }

    /** Ignores anything else in the file, such as the key. */
    List<X509Certificate> chain() throws IOException, GeneralSecurityException {
        CertificateFactory factory = CertificateFactory.getInstance("X.509");
        List<X509Certificate> chain = new ArrayList<>();
        for (byte[] der : blocks(certificate, CERTIFICATE)) {
            chain.add((X509Certificate) factory.generateCertificate(new ByteArrayInputStream(der)));
        }
        return chain;
    }

    private static List<byte[]> blocks(Path file, Pattern kind) throws IOException {
        return kind.matcher(Files.readString(file, StandardCharsets.ISO_8859_1))
                .results()
                .map(block -> Base64.getMimeDecoder().decode(block.group(1)))
                .toList();
    }

    /** Reads an EC key in PKCS#8, which is the platform's own kind. */
    private Optional<PrivateKey> ownKind() throws IOException, GeneralSecurityException {
        List<byte[]> keys = blocks(key, PKCS8);
        if (keys.isEmpty()) {
            return Optional.empty();
        }
        try {
            return Optional.of(KeyFactory.getInstance("EC").generatePrivate(new PKCS8EncodedKeySpec(keys.getFirst())));
        } catch (InvalidKeySpecException e) {
            return Optional.empty();
        }
    }
}
