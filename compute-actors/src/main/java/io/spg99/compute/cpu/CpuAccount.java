package io.spg99.compute.cpu;

import java.io.IOException;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;

/** What the sessions of one server use, and their limit. One thread changes it, and any may read what it publishes. */
final class CpuAccount {

    /** A database that has had no transaction for this long is idle. */
    static final Duration IN_USE_FOR = Duration.ofSeconds(10);

    /** A server keeps its limit for this long after its last wait, so that the limit does not come and go. */
    private static final Duration WAITS_FOR = Duration.ofSeconds(2);

    private final String server;
    private final CpuSharing.Owner owner;
    private final CpuFile file;
    private final CpuAverage used = new CpuAverage();

    private CpuFile.Report report = CpuFile.Report.NONE;
    private long readAt;
    private long activeAt;
    private long waitedAt;

    /** The limit in CPUs, or zero if the server has none. */
    private double limit;

    private volatile Optional<String> reason = Optional.empty();
    private volatile Duration withheld = Duration.ZERO;

    CpuAccount(String server, CpuSharing.Owner owner, CpuFile file, long now) {
        this.server = server;
        this.owner = owner;
        this.file = file;
        this.readAt = now;
        this.activeAt = now - IN_USE_FOR.toNanos();
        this.waitedAt = now - WAITS_FOR.toNanos();
    }

    /**
     * Reads the server's report. Returns nothing if the server is idle.
     *
     * @param cpus the machine's CPUs
     */
    Optional<CpuDivision.Claim> read(long now, double cpus) throws IOException {
        CpuFile.Report before = report;
        report = file.read();
        long elapsed = now - readAt;
        long newlyUsed = report.used() - before.used();
        readAt = now;
        used.add(newlyUsed, elapsed);
        if (!report.equals(before)) {
            activeAt = now;
        }
        if (report.waited() > before.waited()) {
            waitedAt = now;
            // Twenty sessions that wait could not have used twenty CPUs of two.
            long possible = Math.max(0, (long) (cpus * elapsed) - newlyUsed);
            withheld = withheld.plusNanos(Math.min(report.waited() - before.waited(), possible));
        }
        return now - activeAt >= IN_USE_FOR.toNanos()
                ? Optional.empty()
                : Optional.of(new CpuDivision.Claim(
                        server, owner.tenant(), owner.databaseId(), owner.size(), used.cpus(), waits()));
    }

    /** @param cpus zero lifts the limit */
    void limitTo(double cpus) throws IOException {
        boolean mustWrite = cpus > 0 || limit > 0;
        limit = cpus;
        reason = cpus > 0 && waits()
                ? Optional.of(String.format(
                        Locale.ROOT, "its sessions are limited to %.2f CPUs, because other databases are in use", cpus))
                : Optional.empty();
        if (mustWrite) {
            file.setLimit(cpus);
        }
    }

    private boolean waits() {
        return readAt - waitedAt < WAITS_FOR.toNanos();
    }

    Optional<String> reason() {
        return reason;
    }

    double size() {
        return owner.size();
    }

    long usedNanos() {
        return report.used();
    }

    Duration withheld() {
        return withheld;
    }

    void close() throws IOException {
        file.close();
    }
}
