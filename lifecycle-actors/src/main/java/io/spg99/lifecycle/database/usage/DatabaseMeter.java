package io.spg99.lifecycle.database.usage;

import io.spg99.base.time.ClusterClock;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.compute.spec.ServerProfile;
import io.spg99.gateway.lease.LeaseCommand;
import io.spg99.lifecycle.metrics.Figure;
import io.spg99.lifecycle.metrics.Meter;
import io.spg99.lifecycle.metrics.MeterBook;
import io.spg99.lifecycle.metrics.Resolution;
import io.spg99.lifecycle.metrics.Sample;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToLongFunction;

/**
 * Derives metrics and usage from the regular reports of a database's writer and Gateways. It asks the writer for more
 * figures only if a client has used it since the last time. It belongs to one actor.
 */
public final class DatabaseMeter {

    /** A serving writer that is in use reports its load at this interval. */
    private static final Duration LOAD_INTERVAL = Duration.ofSeconds(1);

    /** A longer gap between two reports means that the machine was suspended. */
    private static final Duration LONGEST_SILENCE = Duration.ofMinutes(1);

    /** The figures of a writer that is not used change only when a pool closes a server connection. */
    private static final Duration IDLE_INTERVAL = Duration.ofMinutes(1);

    private record Reported(GenerationEvent.Load load, Instant at) {}

    /** A Gateway that is silent for this long counts as gone. It reports its connections every 5 seconds. */
    private static final Duration GONE_AFTER = Duration.ofSeconds(20);

    private record Connected(int connections, Instant said) {}

    private final String databaseId;
    private final Meter book;
    private Optional<Reported> last = Optional.empty();
    /** The last counters that any generation reported. Most of them continue across generations. */
    private Optional<GenerationEvent.Figures> figures = Optional.empty();
    /** Connections of clients, by Gateway. */
    private final Map<String, Connected> connected = new HashMap<>();

    private boolean usedSince;
    private Instant asked = Instant.EPOCH;

    public DatabaseMeter(String databaseId, Meter book) {
        this.databaseId = databaseId;
        this.book = book;
    }

    /**
     * @param queue  clients that wait for a server connection
     * @param stored bytes in object storage
     * @return whether the writer is to be asked for its figures
     */
    public boolean load(
            GenerationEvent.Load load, ServerProfile profile, int queue, Optional<Long> stored, Instant now) {
        if (book.equals(Meter.NONE)) {
            return false;
        }
        Optional<Reported> before = last.filter(reported -> reported.load().generation() == load.generation());
        last = Optional.of(new Reported(load, now));
        Duration elapsed =
                before.map(reported -> Duration.between(reported.at(), now)).orElse(LOAD_INTERVAL);
        if (elapsed.isNegative() || elapsed.isZero()) {
            return false;
        }
        if (elapsed.compareTo(LONGEST_SILENCE) > 0) {
            elapsed = LONGEST_SILENCE;
        }
        connected.values().removeIf(gateway -> gateway.said().plus(GONE_AFTER).isBefore(now));
        int connections =
                connected.values().stream().mapToInt(Connected::connections).sum();
        int serverConnections = figures.filter(known -> known.generation() == load.generation())
                .map(GenerationEvent.Figures::serverConnections)
                .orElse(0);
        Sample sample = Sample.EMPTY
                .with(Figure.PROFILE, Integer.parseInt(profile.name().substring(1)))
                .with(Figure.CPU_LIMIT, profile.cpus())
                .with(Figure.MEMORY_BYTES, load.memory())
                .with(Figure.MEMORY_LIMIT_BYTES, (long) (profile.memoryMb() - profile.sharedBuffersMb()) << 20)
                .with(Figure.CONNECTIONS, connections)
                .with(Figure.SERVER_CONNECTIONS, serverConnections)
                .with(Figure.SERVER_CONNECTIONS_LIMIT, profile.serverConnections())
                .with(Figure.POOL_QUEUE, queue);
        double cpu = before.map(reported -> load.cpu().minus(reported.load().cpu()))
                .map(DatabaseMeter::seconds)
                .filter(used -> used > 0)
                .orElse(0.0);
        double awake = seconds(elapsed);
        spread(
                stored.map(bytes -> sample.with(Figure.STORAGE_BYTES, bytes)).orElse(sample),
                now.minus(elapsed),
                now,
                cpu / awake);
        // A compute unit is a processor of the profile, with the memory that comes with it.
        book.used(databaseId, awake * profile.cpus(), 0);
        Duration interval = usedSince ? MeterBook.STEP : IDLE_INTERVAL;
        boolean due = before.isEmpty()
                || ClusterClock.isAhead(asked, now)
                || ((usedSince || serverConnections > 0)
                        && !asked.plus(interval).isAfter(now));
        if (due) {
            asked = now;
            usedSince = false;
        }
        return due;
    }

    /** Records the time since the last report of a writer that is about to stop. */
    public void ends(int generation, ServerProfile profile, Optional<Long> stored, Instant now) {
        last.map(Reported::load)
                .filter(load -> load.generation() == generation)
                .ifPresent(load -> load(load, profile, 0, stored, now));
    }

    /** A restore begins its timeline far beyond the former one's LSNs, and that distance is no WAL that was written. */
    public void forgetTimeline() {
        figures = Optional.empty();
    }

    /** Spreads a report that covers several steps of the metrics over those steps. */
    private void spread(Sample sample, Instant from, Instant to, double cpus) {
        Instant at = from;
        while (at.isBefore(to)) {
            Instant next = Resolution.floor(at, MeterBook.STEP).plus(MeterBook.STEP);
            Instant end = next.isBefore(to) ? next : to;
            double awake = seconds(Duration.between(at, end));
            book.measured(
                    databaseId, at, sample.with(Figure.AWAKE_SECONDS, awake).with(Figure.CPU_SECONDS, cpus * awake));
            at = end;
        }
    }

    private static double seconds(Duration duration) {
        return duration.toNanos() / 1e9;
    }

    public void figures(GenerationEvent.Figures now) {
        Sample sample = Sample.EMPTY.with(Figure.SERVER_CONNECTIONS, now.serverConnections());
        if (figures.isPresent()) {
            GenerationEvent.Figures before = figures.get();
            boolean same = before.generation() == now.generation();
            sample = sample.with(Figure.ROLLBACKS, growth(before, now, GenerationEvent.Figures::rollbacks))
                    .with(Figure.BUFFER_HITS, growth(before, now, GenerationEvent.Figures::bufferHits))
                    .with(Figure.BUFFER_READS, growth(before, now, GenerationEvent.Figures::bufferReads))
                    .with(
                            Figure.WAL_BYTES,
                            Math.max(0, now.walEnd().value() - before.walEnd().value()))
                    // These counters start at zero in each server.
                    .with(Figure.READ_THROUGH_HITS, now.cacheHits() - (same ? before.cacheHits() : 0))
                    .with(Figure.READ_THROUGH_MISSES, now.cacheMisses() - (same ? before.cacheMisses() : 0))
                    .with(
                            Figure.READ_THROUGH_WAIT_SECONDS,
                            now.cacheWaited()
                                            .minus(same ? before.cacheWaited() : Duration.ZERO)
                                            .toNanos()
                                    / 1e9);
        }
        figures = Optional.of(now);
        Sample known = sample;
        book.measured(
                databaseId,
                now.commitWait()
                        .map(wait -> known.with(Figure.COMMIT_WAIT_SECONDS, wait.toNanos() / 1e9))
                        .orElse(known));
    }

    /** A counter that is smaller than before was reset by a handoff or a crash. */
    private static long growth(
            GenerationEvent.Figures before,
            GenerationEvent.Figures now,
            ToLongFunction<GenerationEvent.Figures> figure) {
        long one = figure.applyAsLong(before);
        long other = figure.applyAsLong(now);
        return other >= one ? other - one : other;
    }

    /** Returns true if a client uses a writer that has not reported its load for some time. */
    boolean lease(LeaseCommand command, Instant now) {
        boolean used = isUse(command);
        usedSince |= used;
        switch (command) {
            case LeaseCommand.Renew renew -> connected.put(renew.gateway(), new Connected(renew.connections(), now));
            case LeaseCommand.Release release -> connected.remove(release.gateway());
            case LeaseCommand.Acquire acquire -> {}
            case LeaseCommand.Draining draining -> {}
            case LeaseCommand.Unanswered unanswered -> {}
        }
        return used
                && last.filter(reported -> reported.at()
                                .plus(LOAD_INTERVAL.multipliedBy(2))
                                .isBefore(now))
                        .isPresent();
    }

    private static boolean isUse(LeaseCommand command) {
        return switch (command) {
            case LeaseCommand.Renew renew -> renew.connections() > renew.idle();
            case LeaseCommand.Acquire acquire -> !acquire.onlyIfAwake();
            case LeaseCommand.Release release -> false;
            case LeaseCommand.Draining draining -> false;
            case LeaseCommand.Unanswered unanswered -> false;
        };
    }

    public void woke(Map<String, Duration> phases) {
        book.woke(databaseId, phases);
    }
}
