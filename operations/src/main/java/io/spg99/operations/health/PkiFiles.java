package io.spg99.operations.health;

import static io.spg99.operations.health.StartFile.Check.ifPresent;

import io.spg99.base.tls.IdentityKeys;
import io.spg99.base.tls.RevokedSerials;
import io.spg99.base.tls.TlsIdentity;
import io.spg99.operations.files.KeyPaths;
import io.spg99.operations.health.StartFile.Check;
import io.spg99.operations.health.StartFile.Misfit;
import io.spg99.operations.pki.CaFiles;
import io.spg99.operations.pki.PlatformPki;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The {@link StartFile}s in {@code pki}. A file is compared only with a valid file, so that health names the one that
 * is broken.
 *
 * @param issues whether the node has the CA's key, with which its start replaces a missing or outdated certificate
 */
public record PkiFiles(Path data, boolean issues) {

    /** Bouncy Castle would read it too, but most nodes never load that library. */
    private static final Pattern PEM_KEY =
            Pattern.compile("-----BEGIN PRIVATE KEY-----([^-]+)-----END PRIVATE KEY-----");

    private static final String FROM_NODE = "copy it from another node, or from a backup";
    private static final String FROM_CONTROL = "copy it from another control node, or from a backup";

    /** @param names of the node's certificates */
    public List<StartFile> all(Collection<String> names) {
        Path pki = KeyPaths.pki(data);
        List<StartFile> files = new ArrayList<>();
        files.add(file(ca(), PkiFiles::authorities, FROM_NODE));
        files.add(file(RevokedSerials.beside(ca()), ifPresent(RevokedSerials::read), FROM_NODE));
        if (issues) {
            files.add(file(pki.resolve(PlatformPki.CA_KEY), this::checkCaKey, FROM_CONTROL));
            files.add(file(pki.resolve(CaFiles.NEXT_KEY), ifPresent(PkiFiles::pemKey), FROM_CONTROL));
        }
        names.forEach(name -> files.addAll(of(PlatformPki.files(pki, name))));
        return files;
    }

    private List<StartFile> of(TlsIdentity identity) {
        String fix = issues
                ? "delete %s and restart the node, which issues a new one".formatted(name(identity.certificate()))
                : "create a token with 'spg99 token create', stop the node, and run 'spg99 join' there again";
        return List.of(
                file(identity.certificate(), ifNeeded(identity, this::issued), fix),
                file(identity.key(), ifNeeded(identity, key -> requirePair(pemKey(key), identity)), fix),
                file(
                        identity.keyDer(),
                        ifNeeded(identity, key -> requirePair(IdentityKeys.privateKey(key), identity)),
                        fix));
    }

    private Check ifNeeded(TlsIdentity identity, Check check) {
        return file -> {
            if (!issues || Files.exists(identity.certificate())) {
                check.run(file);
            }
        };
    }

    private StartFile file(Path path, Check check, String fix) {
        return new StartFile(path, name(path), check, fix);
    }

    private String name(Path file) {
        return data.relativize(file).toString();
    }

    private Path ca() {
        return KeyPaths.pki(data).resolve(PlatformPki.CA);
    }

    /** Returns the certificates of a file that has at least one. */
    public static List<X509Certificate> certificates(Path file) throws IOException, GeneralSecurityException {
        List<X509Certificate> certificates = IdentityKeys.certificates(file);
        if (certificates.isEmpty()) {
            throw new CertificateException("the file has no certificate");
        }
        return certificates;
    }

    private static List<X509Certificate> authorities(Path file) throws IOException, GeneralSecurityException {
        List<X509Certificate> authorities = certificates(file);
        for (X509Certificate authority : authorities) {
            authority.verify(authority.getPublicKey());
        }
        return authorities;
    }

    /** Returns the CAs' certificates, or none if their file is unusable. */
    private List<X509Certificate> soundAuthorities() {
        try {
            return authorities(ca());
        } catch (IOException | GeneralSecurityException e) {
            return List.of();
        }
    }

    private void checkCaKey(Path file) throws IOException, GeneralSecurityException {
        PrivateKey key = pemKey(file);
        List<X509Certificate> authorities = soundAuthorities();
        if (!authorities.isEmpty() && authorities.stream().noneMatch(ca -> IdentityKeys.isPair(key, ca))) {
            throw new Misfit(name(ca()));
        }
    }

    private X509Certificate issued(Path file) throws IOException, GeneralSecurityException {
        X509Certificate certificate = certificates(file).getFirst();
        List<X509Certificate> authorities = soundAuthorities();
        Optional<X509Certificate> issuer = authorities.stream()
                .filter(ca -> ca.getSubjectX500Principal().equals(certificate.getIssuerX500Principal()))
                .findFirst();
        if (issuer.isPresent()) {
            certificate.verify(issuer.get().getPublicKey());
        } else if (!authorities.isEmpty() && !issues) {
            throw new Misfit(name(ca()));
        }
        return certificate;
    }

    private Optional<X509Certificate> soundCertificate(Path file) {
        try {
            return Optional.of(issued(file));
        } catch (IOException | GeneralSecurityException e) {
            return Optional.empty();
        }
    }

    /** A renewal replaces the key while its certificate is still staged. */
    private void requirePair(PrivateKey key, TlsIdentity identity) throws Misfit {
        if (soundCertificate(identity.certificate())
                        .filter(current -> !IdentityKeys.isPair(key, current))
                        .isPresent()
                && soundCertificate(PlatformPki.staged(identity))
                        .filter(next -> IdentityKeys.isPair(key, next))
                        .isEmpty()) {
            throw new Misfit(name(identity.certificate()));
        }
    }

    private static PrivateKey pemKey(Path file) throws IOException, GeneralSecurityException {
        Matcher key = PEM_KEY.matcher(Files.readString(file));
        if (!key.find()) {
            throw new KeyException("the file has no key");
        }
        return KeyFactory.getInstance("EC")
                .generatePrivate(new PKCS8EncodedKeySpec(Base64.getMimeDecoder().decode(key.group(1))));
    }
}
