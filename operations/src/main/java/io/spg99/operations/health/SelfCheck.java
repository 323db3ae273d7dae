package io.spg99.operations.health;

import io.micrometer.core.instrument.MeterRegistry;
import io.spg99.base.time.ClusterClock;
import io.spg99.base.time.SteadyClock;
import io.spg99.compute.disk.DiskShares;
import io.spg99.control.cluster.ClusterFigures.CertificateFigures;
import io.spg99.operations.files.CopyKeysFile;
import io.spg99.operations.files.LastCopyFile;
import io.spg99.operations.files.SavedKeysFile;
import io.spg99.postgres.PostgresBuilds;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Examines this node every few seconds. It has threads of its own, because the node's other threads may all be waiting
 * for the very disk or bucket that has failed.
 */
public final class SelfCheck implements AutoCloseable {

    static final Duration INTERVAL = Duration.ofSeconds(2);

    private static final Duration STORAGE_INTERVAL = Duration.ofSeconds(1);

    /** An examination hangs if it has not ended after this many intervals. A pause of the machine counts as one. */
    private static final int MOST_MISSED = 10;

    private static final Logger LOG = LoggerFactory.getLogger(SelfCheck.class);

    /**
     * The node that is examined.
     *
     * @param member             see {@link NodeReport#member}
     * @param objectStorage      present if the node uses it
     * @param failingSafekeepers those of {@code safekeepers} whose disk has failed lately
     */
    public record Subject(
            String name,
            long member,
            Disks disks,
            CertificateExpiry certificates,
            Optional<ObjectStorageWatch> objectStorage,
            List<String> safekeepers,
            Supplier<List<String>> failingSafekeepers,
            IntSupplier databases,
            Supplier<Optional<PostgresBuilds>> builds) {}

    /** @param unfit why the node cannot run databases; empty if it can */
    public record Result(NodeReport report, Optional<String> unfit) {}

    private final Subject node;
    private final Supplier<List<Fault>> noticed;
    private final Supplier<Optional<DiskShares.Largest>> largest;
    private final NodeFaults judge;
    private final Fitness fitness;
    private final NodeGauges gauges;
    private final DiskWrites writes = new DiskWrites();
    private final MachineLoad load = new MachineLoad(Path.of("/proc"));
    private final ScheduledExecutorService examining = thread("self-check");
    private final ScheduledExecutorService watching = thread("self-check-watch");
    private final AtomicInteger missed = new AtomicInteger();
    private final ScheduledExecutorService probing = thread("object-storage-probe");

    private volatile Supplier<List<String>> savedElsewhere = List::of;

    /**
     * @param noticed returns the faults that other parts of the node have noticed; it may wait only for a disk
     * @param largest returns the database that takes most of the disk of the node's servers, without blocking
     */
    public SelfCheck(
            Subject node,
            HealthSettings settings,
            MeterRegistry meters,
            Supplier<List<Fault>> noticed,
            Supplier<Optional<DiskShares.Largest>> largest) {
        this.largest = largest;
        this.noticed = noticed;
        this.node = node;
        this.judge = new NodeFaults(node.name(), settings);
        this.fitness = new Fitness(settings);
        this.gauges = new NodeGauges(meters);
        node.objectStorage().ifPresent(gauges::watch);
    }

    private static ScheduledExecutorService thread(String name) {
        return Executors.newSingleThreadScheduledExecutor(
                Thread.ofPlatform().daemon().name(name).factory());
    }

    /**
     * @param results is called on one thread, after each examination
     * @param hangs is called on another thread, in each interval while no examination ends
     */
    public void start(Consumer<Result> results, Consumer<Fault> hangs) {
        Runnable examine = logged(() -> {
            Result result = examine(ClusterClock.now());
            missed.set(0);
            results.accept(result);
        });
        repeat(examining, INTERVAL, examine);
        repeat(watching, INTERVAL, logged(() -> countInterval().ifPresent(hangs)));
        node.objectStorage()
                .ifPresent(storage -> repeat(probing, STORAGE_INTERVAL, logged(() -> {
                    if (storage.check()) {
                        examining.execute(examine);
                    }
                })));
    }

    Optional<Fault> countInterval() {
        return missed.incrementAndGet() > MOST_MISSED ? Optional.of(Diagnosis.silent(node.name())) : Optional.empty();
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The task logs its failures, and ends with the thread.
    private static void repeat(ScheduledExecutorService thread, Duration interval, Runnable task) {
        thread.scheduleWithFixedDelay(task, 0, interval.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** An exception would end the repetition of the task. */
    private Runnable logged(Runnable task) {
        return () -> {
            try {
                task.run();
            } catch (RuntimeException e) {
                if (!examining.isShutdown()) {
                    LOG.warn("a health check of this node failed: {}", e.toString());
                }
            }
        };
    }

    /**
     * Makes the node note the bucket keys that others report as saved, so that they still count when that node is away.
     *
     * @param saved must not block
     */
    public void noteSavedKeys(Supplier<List<String>> saved) {
        savedElsewhere = saved;
    }

    /** Takes a control node's answer to a report that object storage fails here. */
    public void othersUseObjectStorage() {
        fitness.othersUseObjectStorage(SteadyClock.CLOCK.instant());
    }

    Result examine(Instant now) {
        Map<String, String> failedWrites = writes.examine(node.disks().mounts());
        List<NodeReport.Disk> disks = node.disks().measure().stream()
                .map(disk -> failedWrites.containsKey(disk.name()) ? disk.unwritable() : disk)
                .toList();
        List<CertificateFigures> certificates = node.certificates().read();
        ObjectStorageWatch.State storage =
                node.objectStorage().map(ObjectStorageWatch::state).orElse(ObjectStorageWatch.State.UNKNOWN);
        List<Fault> faults = new ArrayList<>(noticed.get());
        node.failingSafekeepers().get().forEach(id -> faults.add(judge.ofFailingSafekeeper(id)));
        storage.fault().map(judge::of).ifPresent(faults::add);
        disks.forEach(disk -> Optional.ofNullable(failedWrites.get(disk.name()))
                .map(why -> judge.ofFailedWrite(disk, why))
                .or(() -> judge.of(disk, largest.get()))
                .ifPresent(faults::add));
        long cacheGrowth = gauges.cacheGrowthBytes();
        disks.forEach(disk -> judge.ofCacheShares(disk, cacheGrowth).ifPresent(faults::add));
        certificates.forEach(certificate -> judge.of(certificate, now).ifPresent(faults::add));
        node.certificates()
                .notValidYet(now)
                .forEach((name, begin) -> faults.add(judge.ofFutureCertificate(name, begin)));
        node.builds().get().map(judge::of).ifPresent(faults::addAll);
        NodeReport report = new NodeReport(
                node.name(),
                node.member(),
                load.measure(),
                node.databases().getAsInt(),
                storage.storage(),
                disks,
                certificates,
                node.safekeepers(),
                gauges.lag(),
                List.copyOf(faults),
                node.builds().get().map(PostgresBuilds::names).orElse(Set.of()),
                gauges.landlockAbi(),
                LastCopyFile.read(node.disks().data()).orElse(null),
                LastCopyFile.keepDeleted(node.disks().data())
                        .map(Duration::toSeconds)
                        .orElse(null),
                ClusterClock.OF_PROCESS.confirmedError().plusMillis(500).toSeconds(),
                bucketKeys());
        gauges.show(report);
        return new Result(report, fitness.judge(disks, storage, SteadyClock.CLOCK.instant()));
    }

    private NodeReport.Keys bucketKeys() {
        Path data = node.disks().data();
        try {
            SavedKeysFile.add(data, savedElsewhere.get());
        } catch (IOException e) {
            LOG.debug("cannot note which bucket keys are saved", e);
        }
        return new NodeReport.Keys(
                node.objectStorage().map(ObjectStorageWatch::heldKeys).orElse(List.of()),
                SavedKeysFile.read(data),
                CopyKeysFile.read(data),
                node.objectStorage().map(ObjectStorageWatch::isPlain).orElse(false));
    }

    /** Does not wait. A probe that is running ends within its time limit. */
    @Override
    public void close() {
        examining.shutdown();
        watching.shutdown();
        node.objectStorage().ifPresent(storage -> probing.execute(storage::close));
        probing.shutdown();
    }
}
