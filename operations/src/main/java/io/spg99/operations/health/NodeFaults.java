package io.spg99.operations.health;

import io.spg99.compute.disk.DiskShares;
import io.spg99.compute.log.ShownText;
import io.spg99.control.cluster.ClusterFigures.CertificateFigures;
import io.spg99.control.cluster.Health.Kind;
import io.spg99.postgres.MissingBuildException;
import io.spg99.postgres.PostgresBuilds;
import io.spg99.storage.object.BucketProbe;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Judges a node's own measurements, and puts into words what is wrong. */
record NodeFaults(String node, HealthSettings settings) {

    /** These words are in the message of a disk's fault if it names a database. */
    static final String TAKES_MOST = "takes most of it";

    /** @param onNode the database that takes most of the disk of the node's servers */
    Optional<Fault> of(NodeReport.Disk disk, Optional<DiskShares.Largest> onNode) {
        Optional<DiskShares.Largest> largest = onNode.filter(any -> disk.hasPostgres());
        boolean holdsBack = largest.filter(DiskShares.Largest::holdsBack).isPresent();
        if (!disk.isWritable()) {
            return Optional.of(new Fault(
                    Kind.DISK,
                    node,
                    disk.name(),
                    "the %s disk of %s cannot be written".formatted(disk.name(), node),
                    "check the directory's permissions, and whether the kernel has made the file system read-only"));
        }
        if (!holdsBack && disk.freeBytes() >= settings.diskNearlyFull().on(disk)) {
            return Optional.empty();
        }
        return Optional.of(new Fault(
                Kind.DISK,
                node,
                disk.name(),
                "the %s disk of %s is nearly full: %s of %s are free%s"
                        .formatted(
                                disk.name(),
                                node,
                                Disks.size(disk.freeBytes()),
                                Disks.size(disk.totalBytes()),
                                largest.map(found -> "; of its databases, %s %s (%s)"
                                                .formatted(found.databaseId(), TAKES_MOST, Disks.size(found.bytes())))
                                        .orElse("")),
                largest.isPresent()
                        ? "end that database's load, drop its temporary tables or unused slots, or enlarge the disk"
                        : "free some space, or enlarge the disk"));
    }

    Fault ofFailedWrite(NodeReport.Disk disk, String why) {
        return new Fault(
                Kind.DISK,
                node,
                disk.name(),
                "the %s disk of %s cannot be written: %s".formatted(disk.name(), node, quoted(why)),
                "read the kernel's log, and check whether the file system is frozen or has become read-only");
    }

    /**
     * A disk that is nearly full already has its own fault. This one has the same kind.
     *
     * @param growthBytes by how much the block caches grow if each fills its share and none borrows
     */
    Optional<Fault> ofCacheShares(NodeReport.Disk disk, long growthBytes) {
        long room = disk.freeBytes() - settings.diskNearlyFull().on(disk);
        if (!disk.hasPostgres() || of(disk, Optional.empty()).isPresent() || growthBytes <= room) {
            return Optional.empty();
        }
        return Optional.of(new Fault(
                Kind.DISK,
                node,
                "cache-shares",
                "the cache shares of the databases on %s do not fit on its %s disk, which lacks %s for them"
                        .formatted(node, disk.name(), Disks.size(growthBytes - room + (1 << 20) - 1)),
                "enlarge the disk, add a compute node, or lower cache-limit in spg99.compute.profiles"));
    }

    Optional<Fault> of(CertificateFigures certificate, Instant now) {
        Instant end = certificate.expiresAt();
        if (now.plus(settings.certificateWarning()).isBefore(end)) {
            return Optional.empty();
        }
        String fix = replacement(certificate.name());
        return Optional.of(new Fault(
                Kind.CERTIFICATE,
                node,
                certificate.name(),
                "the %s certificate of %s %s at %s"
                        .formatted(
                                certificate.name(),
                                node,
                                now.isAfter(end) ? "expired" : "expires",
                                end.truncatedTo(ChronoUnit.SECONDS)),
                fix));
    }

    Fault ofFutureCertificate(String name, Instant begin) {
        return new Fault(
                Kind.CERTIFICATE,
                node,
                name,
                "the %s certificate of %s is not valid before %s".formatted(name, node, begin),
                "correct the clock if it is wrong; otherwise " + replacement(name));
    }

    private static String replacement(String certificate) {
        return switch (certificate) {
            case CertificateExpiry.CA -> "replace the platform's CA with 'spg99 rotate ca'";
            case CertificateExpiry.OPERATOR -> "replace the files of spg99.tls; the node loads them without a restart";
            default -> "restart the node, which renews it; after its end, run 'spg99 join' there again";
        };
    }

    /** The cause can quote an error code of the server, so its length and characters are limited. */
    Fault of(BucketProbe.Fault fault) {
        return new Fault(
                Kind.OBJECT_STORAGE,
                node,
                "",
                "object storage fails on %s: %s".formatted(node, quoted(fault.cause())),
                quoted(fault.fix()));
    }

    static String quoted(String text) {
        return ShownText.shortened(ShownText.harmless(text), 400);
    }

    /** The cause stays in the log, because it can contain the ID of the system database's timeline. */
    Fault ofFailingSafekeeper(String id) {
        return new Fault(
                Kind.SAFEKEEPER,
                node,
                id,
                "Safekeeper %s on %s cannot read or write the WAL of at least one database".formatted(id, node),
                "check its disk, and search the node's log for 'will be reopened later'");
    }

    static Fault wrongClock(String node, long aheadSeconds) {
        return new Fault(
                Kind.CLOCK,
                node,
                "",
                "the clock of %s is %d s %s the cluster's time"
                        .formatted(node, Math.abs(aheadSeconds), aheadSeconds > 0 ? "ahead of" : "behind"),
                "synchronize the clocks with NTP; until then drain the node, because its databases date their commits by its clock");
    }

    static Fault missingBuild(String node, String build) {
        return new Fault(
                Kind.POSTGRES_BUILD,
                node,
                build,
                "%s lacks the PostgreSQL build %s, which a database needs".formatted(node, build),
                "run '%s' there; 'spg99 postgres list' shows the builds that it has"
                        .formatted(MissingBuildException.command(build)));
    }

    List<Fault> of(PostgresBuilds builds) {
        Stream<Fault> missing = builds.missing().stream().map(build -> missingBuild(node, build));
        Stream<Fault> unusable = builds.unusable().keySet().stream()
                .map(path -> quoted(String.valueOf(path.getFileName())))
                .map(
                        entry -> new Fault(
                                Kind.POSTGRES_BUILD,
                                node,
                                entry,
                                "%s cannot use its PostgreSQL installation %s".formatted(node, entry),
                                "run 'spg99 postgres list' there, or search the node's log for 'cannot use the PostgreSQL build'"));
        return Stream.concat(missing, unusable).toList();
    }
}
