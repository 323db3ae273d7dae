package io.spg99.operations.pki;

import io.spg99.base.tls.RevokedSerials;
import java.math.BigInteger;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Which node holds each certificate, and which are revoked. Every node has a copy, and copies that are merged with each
 * other become equal. A revocation is never undone. Times are milliseconds of the epoch.
 *
 * <p>A removal is kept as a time beside the certificates. It thus also revokes a certificate that the removing node had
 * not heard of, but not those of a machine that joins later under the same name.
 *
 * @param certificates by serial number
 * @param removals     when each name was last removed
 */
public record CertificateRecords(Map<BigInteger, Holding> certificates, Map<String, Long> removals) {

    public static final CertificateRecords EMPTY = new CertificateRecords(Map.of(), Map.of());

    /** A revocation outlasts its certificate by this much. A clock that was ahead would otherwise undo it. */
    private static final Duration REVOKED_KEPT = Duration.ofDays(3650);

    /** @param since a removal of the node at this time or later revokes the certificate */
    public record Holding(String node, long since, long expires, boolean revoked) {

        private static final Comparator<Holding> PRECEDENCE = Comparator.comparing(Holding::revoked)
                .thenComparingLong(Holding::since)
                .thenComparing(Holding::node)
                .thenComparingLong(Holding::expires);

        private Holding merge(Holding other) {
            return PRECEDENCE.compare(this, other) >= 0 ? this : other;
        }
    }

    public CertificateRecords {
        Map<String, Long> removed = new TreeMap<>(removals);
        Map<BigInteger, Holding> held = new TreeMap<>(certificates);
        held.replaceAll((serial, one) -> one.since() <= removed.getOrDefault(one.node(), Long.MIN_VALUE)
                ? new Holding(one.node(), one.since(), one.expires(), true)
                : one);
        certificates = Collections.unmodifiableMap(held);
        removals = Collections.unmodifiableMap(removed);
    }

    public CertificateRecords merge(CertificateRecords other) {
        Map<BigInteger, Holding> held = new TreeMap<>(certificates);
        other.certificates.forEach((serial, one) -> held.merge(serial, one, Holding::merge));
        Map<String, Long> removed = new TreeMap<>(removals);
        other.removals.forEach((node, time) -> removed.merge(node, time, Math::max));
        return new CertificateRecords(held, removed);
    }

    /**
     * Returns one object for each entry. The removals come last, so that a merge in this order revokes no more than
     * a merge of the whole.
     */
    public List<CertificateRecords> split() {
        return Stream.concat(
                        certificates.entrySet().stream()
                                .map(held -> new CertificateRecords(Map.ofEntries(held), Map.of())),
                        removals.entrySet().stream()
                                .map(removal -> new CertificateRecords(Map.of(), Map.ofEntries(removal))))
                .toList();
    }

    /** Reverses {@link #split}. */
    public static CertificateRecords ofParts(List<CertificateRecords> parts) {
        Map<BigInteger, Holding> held = new TreeMap<>();
        Map<String, Long> removed = new TreeMap<>();
        for (CertificateRecords part : parts) {
            held.putAll(part.certificates);
            removed.putAll(part.removals);
        }
        return new CertificateRecords(held, removed);
    }

    /** Records the certificates of a machine that joins. No earlier removal of its name applies to them. */
    public CertificateRecords joined(String node, Collection<X509Certificate> issued, long now) {
        return with(node, issued, certificate -> afterRemoval(node, now));
    }

    /** Records certificates that replace the node's others. They are revoked if those are. */
    public CertificateRecords renewed(String node, Collection<X509Certificate> issued, long now) {
        long since = latestSince(node, removals.getOrDefault(node, now));
        return with(node, issued, certificate -> since);
    }

    /**
     * Records those of a node's own certificates that no issuer has recorded, as after an upgrade. They count from the
     * time of its newest one, because this node's clock may be behind that of the node that removed its name before.
     */
    public CertificateRecords reported(String node, Collection<X509Certificate> own) {
        long since = own.stream().mapToLong(this::knownSince).max().orElse(0);
        return with(
                node,
                own.stream()
                        .filter(certificate -> !certificates.containsKey(certificate.getSerialNumber()))
                        .toList(),
                certificate -> since);
    }

    private long knownSince(X509Certificate certificate) {
        Holding known = certificates.get(certificate.getSerialNumber());
        return known == null ? PlatformPki.issuedAt(certificate).toEpochMilli() : known.since();
    }

    /** Whether the certificate is valid and recorded under another name, as after a node was renamed. */
    public boolean isHeldByOther(String node, X509Certificate certificate) {
        Holding known = certificates.get(certificate.getSerialNumber());
        return known != null && !known.revoked() && !known.node().equals(node);
    }

    /** Moves certificates to a node's new name, so that a removal of the old name leaves them valid. */
    public CertificateRecords renamed(String node, Collection<X509Certificate> own, long now) {
        return with(node, own, certificate -> {
            Holding known = certificates.get(certificate.getSerialNumber());
            return afterRemoval(node, known == null ? now : Math.max(now, known.since() + 1));
        });
    }

    /** Revokes all certificates of the node, even if the clock of their issuer was ahead. */
    public CertificateRecords removed(String node, long now) {
        return merge(new CertificateRecords(Map.of(), Map.of(node, Math.max(now, latestSince(node, now)))));
    }

    public CertificateRecords withoutExpired(long now) {
        Map<BigInteger, Holding> held = new TreeMap<>(certificates);
        held.values().removeIf(one -> one.expires() < now - (one.revoked() ? REVOKED_KEPT.toMillis() : 0));
        return new CertificateRecords(held, removals);
    }

    public boolean hasValid(String node) {
        return certificates.values().stream().anyMatch(one -> one.node().equals(node) && !one.revoked());
    }

    public RevokedSerials revoked() {
        return new RevokedSerials(certificates.entrySet().stream()
                .filter(entry -> entry.getValue().revoked())
                .map(Map.Entry::getKey)
                .collect(Collectors.toSet()));
    }

    /** Equal copies have the same digest in every JVM, which {@link #hashCode} does not promise. */
    public int digest() {
        return toString().hashCode();
    }

    private long afterRemoval(String node, long time) {
        return Math.max(time, removals.getOrDefault(node, 0L) + 1);
    }

    private long latestSince(String node, long otherwise) {
        return certificates.values().stream()
                .filter(one -> one.node().equals(node))
                .mapToLong(Holding::since)
                .max()
                .orElse(otherwise);
    }

    private CertificateRecords with(
            String node, Collection<X509Certificate> added, ToLongFunction<X509Certificate> since) {
        Map<BigInteger, Holding> held = new TreeMap<>();
        for (X509Certificate certificate : added) {
            long expires = certificate.getNotAfter().toInstant().toEpochMilli();
            held.put(certificate.getSerialNumber(), new Holding(node, since.applyAsLong(certificate), expires, false));
        }
        return merge(new CertificateRecords(held, Map.of()));
    }
}
