package io.spg99.compute.cpu;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the CPU time of a node's busy servers while other databases are in use. One thread reads what the servers report,
 * and writes what {@link CpuDivision} decides. It also measures the node's load. Nothing is limited or measured
 * before {@link #start}. It is thread-safe.
 */
public final class CpuSharing implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(CpuSharing.class);

    /** While the servers are busy, a neighbour's first transaction is noticed within this time. */
    private static final Duration BUSY_INTERVAL = Duration.ofMillis(200);

    private static final Duration CALM_INTERVAL = Duration.ofSeconds(1);

    /** @param size the CPUs of the server's profile */
    public record Owner(String tenant, String databaseId, double size) {}

    private final Path root;
    private final Map<Path, CpuAccount> accounts = new ConcurrentHashMap<>();

    /** When each database began to start, for as long as that counts as use. */
    private final Map<String, Long> starts = new ConcurrentHashMap<>();

    private final CpuLoadMeter meter = new CpuLoadMeter();
    private final Semaphore due = new Semaphore(0);
    private volatile BooleanSupplier usedElsewhere = () -> false;
    private volatile boolean running;
    private volatile boolean limits = true;

    /** Only a round forgets a start, so none is remembered on a node that makes no rounds. */
    private volatile boolean hasRounds;

    private volatile boolean busy;
    private volatile boolean hasLightUse;
    private volatile boolean hasSeveralInUse;

    // Only the thread uses these.
    private final CpuAverage machineUse = new CpuAverage();
    private MachineCpus machine = new MachineCpus(1, 0);
    private long machineReadAt;
    private boolean hasWarned;

    public CpuSharing() {
        this(Path.of("/"));
    }

    /** @param root has the machine's {@code proc} and {@code sys} */
    CpuSharing(Path root) {
        this.root = root;
    }

    /** @param withLimits if false, the load is only measured */
    public void start(boolean withLimits) {
        limits = withLimits;
        running = true;
        Thread.ofPlatform().daemon().name("cpu-sharing").start(this::run);
    }

    /**
     * @param hasLightUse says, without blocking, whether a database on another node is in light use and depends on this
     *     node
     */
    public void alsoGiveWayTo(BooleanSupplier hasLightUse) {
        usedElsewhere = hasLightUse;
    }

    /** Returns true if a database on this node is in use, and needs little CPU time. */
    public boolean hasLightUse() {
        return hasLightUse;
    }

    /** Whether more than one database that depends on this node's CPUs is in use. Does not block. */
    public boolean isShared() {
        return hasSeveralInUse || (running && limits && usedElsewhere.getAsBoolean());
    }

    /** Makes busy servers give way at once. Does not block. */
    public void onStart(String databaseId) {
        if (hasRounds && starts.put(databaseId, System.nanoTime()) == null && busy && !hasLightUse) {
            due.release();
        }
    }

    /** Adds the server in this directory, which has a {@link CpuFile}. Blocks briefly. */
    public void add(Path pgdata, Owner owner) {
        remove(pgdata);
        try {
            accounts.put(pgdata, new CpuAccount(pgdata.toString(), owner, new CpuFile(pgdata), System.nanoTime()));
        } catch (IOException e) {
            LOG.warn("a server runs without a limit on its CPU time: directory={} reason={}", pgdata, e.toString());
        }
    }

    /** Blocks briefly. */
    public void remove(Path pgdata) {
        CpuAccount account = accounts.remove(pgdata);
        try {
            if (account != null) {
                account.close();
            }
        } catch (IOException e) {
            LOG.debug("cannot close a server's file of CPU time: directory={}", pgdata, e);
        }
    }

    /** Returns a sentence if the server's limit makes it wait at present. */
    public Optional<String> heldBack(Path pgdata) {
        return Optional.ofNullable(accounts.get(pgdata)).flatMap(CpuAccount::reason);
    }

    /** Returns about how much more CPU time the server would have used since its start without its limits. */
    public Duration withheld(Path pgdata) {
        return Optional.ofNullable(accounts.get(pgdata))
                .map(CpuAccount::withheld)
                .orElse(Duration.ZERO);
    }

    /** It is empty for the first seconds. */
    public Optional<CpuLoad> load() {
        return meter.load();
    }

    /** Returns the server's part of the {@link #load}, in CPUs. Does not block. */
    public double wantedBy(Path pgdata) {
        return Optional.ofNullable(accounts.get(pgdata)).map(meter::wantedBy).orElse(0.0);
    }

    /** The limits end by themselves. */
    @Override
    public void close() {
        running = false;
        due.release();
    }

    private void run() {
        try {
            while (running) {
                divideOrWarn();
                if (due.tryAcquire((busy ? BUSY_INTERVAL : CALM_INTERVAL).toMillis(), TimeUnit.MILLISECONDS)) {
                    due.drainPermits();
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void divideOrWarn() {
        try {
            divide(System.nanoTime());
        } catch (IOException | RuntimeException e) {
            if (!hasWarned) {
                LOG.warn("cannot divide the CPU time among the databases: reason={}", e.toString());
            }
            hasWarned = true;
        }
    }

    void divide(long now) throws IOException {
        Map<CpuAccount, CpuDivision.Claim> inUse = new HashMap<>();
        for (CpuAccount account : accounts.values()) {
            tryOn(() -> account.read(now, machine.count()).ifPresent(claim -> inUse.put(account, claim)));
        }
        if (limits) {
            limit(inUse, now);
        }
        if (meter.isDue(now)) {
            meter.add(now, MachineCpus.read(root), accounts.values());
        }
    }

    private void limit(Map<CpuAccount, CpuDivision.Claim> inUse, long now) throws IOException {
        hasRounds = true;
        List<CpuDivision.Claim> claims = withStarts(List.copyOf(inUse.values()), now);
        hasLightUse = claims.stream().anyMatch(claim -> !claim.waits() && claim.used() < CpuDivision.LIGHT);
        hasSeveralInUse =
                claims.stream().map(CpuDivision.Claim::databaseId).distinct().count() > 1;
        busy = claims.stream().anyMatch(CpuDivision.Claim::waits)
                || claims.stream().mapToDouble(CpuDivision.Claim::used).sum() >= CpuDivision.LIGHT;
        Map<CpuDivision.Claim, Double> shares = Map.of();
        if (busy) {
            readMachine(now);
            shares = CpuDivision.limits(claims, machine.count(), machineUse.cpus(), usedElsewhere.getAsBoolean());
        }
        for (CpuAccount account : accounts.values()) {
            double limit = inUse.containsKey(account) ? shares.getOrDefault(inUse.get(account), 0.0) : 0;
            tryOn(() -> account.limitTo(limit));
        }
    }

    /** A database that is starting has no session yet, but a client waits for it. */
    private List<CpuDivision.Claim> withStarts(List<CpuDivision.Claim> ofServers, long now) {
        starts.values().removeIf(began -> now - began >= CpuAccount.IN_USE_FOR.toNanos());
        Set<String> known =
                ofServers.stream().map(CpuDivision.Claim::databaseId).collect(Collectors.toSet());
        List<CpuDivision.Claim> claims = new ArrayList<>(ofServers);
        starts.keySet().stream()
                .filter(id -> !known.contains(id))
                .forEach(id -> claims.add(new CpuDivision.Claim(id, "", id, 1, 0, false)));
        return claims;
    }

    /** The first reading after a calm time has nothing recent to compare with. */
    private void readMachine(long now) throws IOException {
        MachineCpus before = machine;
        machine = MachineCpus.read(root);
        long elapsed = now - machineReadAt;
        machineReadAt = now;
        if (before.busyNanos() > 0 && before.count() == machine.count() && elapsed < 2 * CALM_INTERVAL.toNanos()) {
            machineUse.add(machine.busyNanos() - before.busyNanos(), elapsed);
        }
    }

    private interface FileAccess {
        void run() throws IOException;
    }

    /** Ignores a failure, because a server that has just ended must not lift the limits of the others. */
    private static void tryOn(FileAccess access) {
        try {
            access.run();
        } catch (IOException e) {
            LOG.debug("cannot use a server's file of CPU time", e);
        }
    }
}
