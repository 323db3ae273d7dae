package io.spg99.operations.doctor;

import io.spg99.base.input.NodeAddresses;
import io.spg99.base.tls.IdentityKeys;
import io.spg99.operations.pki.CaFiles;
import io.spg99.operations.pki.IssuedIdentities;
import io.spg99.operations.pki.OperatorCertificate;
import io.spg99.operations.pki.PlatformPki;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** Checks that the node has the certificates of its roles, and their issuer, validity and names. */
record CertificateCheck(CheckedNode target, Clock clock) implements DoctorCheck {

    private static final Duration SOON = Duration.ofDays(30);

    private static final String JOIN = "create a token with 'spg99 token create', and run 'spg99 join' here";

    @Override
    public String name() {
        return "certificates";
    }

    @Override
    public List<CheckResult> run() throws IOException {
        List<CheckResult> findings = new ArrayList<>(ofPlatform());
        if (target.has("gateway") || target.has("control")) {
            OperatorCertificate.of(target.settings()).map(this::ofOperator).ifPresent(findings::add);
        }
        return findings;
    }

    /** Clients refuse a chain from the moment at which any of its certificates ends. */
    private CheckResult ofOperator(OperatorCertificate own) {
        X509Certificate firstToEnd = Stream.of(own.refresh().getCertificateChain())
                .map(X509Certificate.class::cast)
                .min(Comparator.comparing(X509Certificate::getNotAfter))
                .orElseThrow();
        return validity(
                "the certificate of spg99.tls", firstToEnd, "replace its files; the node loads them without a restart");
    }

    private List<CheckResult> ofPlatform() throws IOException {
        Path pki = target.data().resolve("pki");
        if (!PlatformPki.isIn(pki)) {
            return List.of(
                    target.node().map(NodeAddresses::isFirst).orElse(true)
                            ? ok("there are none yet; the first start creates a new platform with its own CA")
                            : warning("this node has not joined a platform", JOIN));
        }
        boolean isControl = target.has("control");
        if (isControl && !PlatformPki.isWholeIn(pki)) {
            return List.of(problem("this node has joined without the role control", JOIN));
        }
        IssuedIdentities identities = new IssuedIdentities(pki);
        List<X509Certificate> cas = new CaFiles(pki).certificates();
        List<CheckResult> findings = new ArrayList<>();
        findings.add(validity("the CA's certificate", cas.getFirst(), "replace it with 'spg99 rotate ca'"));
        if (cas.size() > 1) {
            findings.add(warning(
                    "the CA is being rotated, and the old one is still trusted",
                    "take the next step that 'spg99 rotate status' names"));
        }
        for (String name : target.certificates()) {
            Path file = PlatformPki.files(pki, name).certificate();
            String what = "the certificate " + name;
            String renew = isControl ? "restart the node, which renews it" : JOIN;
            if (Files.exists(file)) {
                X509Certificate certificate = read(file);
                findings.add(
                        cas.stream().anyMatch(ca -> isSignedBy(ca, certificate))
                                ? validity(what, certificate, renew)
                                : problem(
                                        what + " was not issued by this platform's CA",
                                        isControl ? "delete %s and restart the node".formatted(file) : JOIN));
            } else if (!isControl) {
                findings.add(problem(what + " is missing", JOIN));
            }
        }
        if (target.node().isPresent()
                && target.has("gateway")
                && !identities.hosts().isEmpty()) {
            findings.add(names(target.node().get(), identities));
        }
        return findings;
    }

    private CheckResult names(NodeAddresses file, IssuedIdentities identities) throws IOException {
        List<String> hosts = Stream.concat(Stream.of(file.advertise()), file.gatewayHost().stream())
                .distinct()
                .toList();
        List<String> lacking = identities.lacking(hosts);
        return lacking.isEmpty()
                ? ok("the certificate for clients names " + String.join(", ", hosts))
                : warning(
                        "the certificate for clients does not name " + String.join(", ", lacking),
                        "restart the node, which then gets a new one");
    }

    private CheckResult validity(String what, X509Certificate certificate, String renew) {
        Instant now = clock.instant();
        Instant begin = certificate.getNotBefore().toInstant();
        Instant end = certificate.getNotAfter().toInstant();
        if (now.isBefore(begin)) {
            return problem("%s is not valid before %s".formatted(what, begin), "synchronize the clocks with NTP");
        }
        if (now.isAfter(end)) {
            return problem("%s expired at %s".formatted(what, end), renew);
        }
        return now.plus(SOON).isAfter(end)
                ? warning("%s expires at %s".formatted(what, end), renew)
                : ok("%s is valid until %s".formatted(what, end));
    }

    private static boolean isSignedBy(X509Certificate ca, X509Certificate certificate) {
        try {
            certificate.verify(ca.getPublicKey());
            return true;
        } catch (GeneralSecurityException e) {
            return false;
        }
    }

    private static X509Certificate read(Path file) throws IOException {
        try {
            return IdentityKeys.certificates(file).stream()
                    .findFirst()
                    .orElseThrow(() -> new IOException("no certificate: file=" + file));
        } catch (GeneralSecurityException e) {
            throw new IOException("no certificate: file=" + file, e);
        }
    }
}
