package io.spg99.operations.health;

import com.typesafe.config.Config;
import io.spg99.base.tls.FollowedFiles;
import io.spg99.base.tls.IdentityKeys;
import io.spg99.control.cluster.ClusterFigures.CertificateFigures;
import io.spg99.operations.pki.OperatorCertificate;
import io.spg99.operations.pki.PlatformPki;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Reads when the certificates of a node expire. It parses a file again only after a change, because that is slow. */
public final class CertificateExpiry {

    static final String CA = "ca";
    static final String OPERATOR = "operator";

    private final Path pki;
    private final List<String> names;
    private final Optional<Config> settings;

    private final Map<Path, FollowedFiles<List<X509Certificate>>> chains = new HashMap<>();

    /** The operator's certificate. As in the Gateway, the last usable one stays while the files are broken. */
    private Optional<OperatorCertificate> operators = Optional.empty();

    /**
     * @param names    of the files in {@code pki} that the node uses, without the CA
     * @param settings present if the node serves clients, and so shows the certificate of {@code spg99.tls}
     */
    public CertificateExpiry(Path pki, Collection<String> names, Optional<Config> settings) {
        this.pki = pki;
        this.names = List.copyOf(names);
        this.settings = settings;
    }

    /** Blocks. It leaves out a file that cannot be read, because the node goes on with what it has loaded. */
    List<CertificateFigures> read() {
        List<CertificateFigures> found = new ArrayList<>();
        all().forEach((name, chain) -> firstEnd(name, chain).ifPresent(found::add));
        return List.copyOf(found);
    }

    /** Returns the beginning of each certificate that is not valid yet, by its name. Blocks. */
    Map<String, Instant> notValidYet(Instant now) {
        Map<String, Instant> found = new LinkedHashMap<>();
        all().forEach((name, chain) -> chain.stream()
                .map(certificate ->
                        ((X509Certificate) certificate).getNotBefore().toInstant())
                .filter(now::isBefore)
                .forEach(begin -> found.put(name, begin)));
        return found;
    }

    private Map<String, List<? extends Certificate>> all() {
        Map<String, List<? extends Certificate>> all = new LinkedHashMap<>();
        all.put(CA, chain(pki.resolve(PlatformPki.CA)));
        names.forEach(name -> all.put(name, chain(PlatformPki.files(pki, name).certificate())));
        all.put(OPERATOR, operatorsChain());
        return all;
    }

    private static Optional<CertificateFigures> firstEnd(String name, List<? extends Certificate> certificates) {
        return certificates.stream()
                .map(certificate ->
                        ((X509Certificate) certificate).getNotAfter().toInstant())
                .min(Comparator.naturalOrder())
                .map(end -> new CertificateFigures(name, end));
    }

    private List<X509Certificate> chain(Path file) {
        try {
            return chains.computeIfAbsent(file, path -> new FollowedFiles<>(List.of(path), replacing -> parse(path)))
                    .get();
        } catch (IOException e) {
            return List.of();
        }
    }

    /** Only a failure that can end without a change of the file is thrown, so that the next call reads it again. */
    private static List<X509Certificate> parse(Path file) throws IOException {
        try {
            return IdentityKeys.certificates(file);
        } catch (NoSuchFileException | GeneralSecurityException e) {
            return List.of();
        }
    }

    private List<Certificate> operatorsChain() {
        try {
            if (operators.isEmpty() && settings.isPresent()) {
                operators = OperatorCertificate.of(settings.get());
            }
            return operators
                    .map(own -> List.of(own.refresh().getCertificateChain()))
                    .orElse(List.of());
        } catch (IOException e) {
            return List.of();
        }
    }
}
