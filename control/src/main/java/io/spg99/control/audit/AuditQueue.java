package io.spg99.control.audit;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.spg99.catalog.record.AuditEntry;
import io.spg99.catalog.record.AuditRows;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.Done;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The entries of one node on their way to the catalog. They are written in order, one batch at a time, and stay here
 * until the catalog has them. Requests that can come in masses share one entry for each minute, which counts them.
 */
public final class AuditQueue {

    /** The queue holds about 10 MB of typical entries while the catalog is unavailable. */
    static final int CAPACITY = 10_000;

    /** Anonymous requests are not queued beyond this length, so that they leave room for the others. */
    static final int CAPACITY_FOR_ANONYMOUS = 1000;

    /**
     * This many different refusals per minute keep their details. The limit applies to each key, and to all anonymous
     * callers together.
     */
    static final int DETAILED_REFUSALS = 30;

    private static final int BATCH = 200;

    private static final Logger LOG = LoggerFactory.getLogger(AuditQueue.class);

    private static final CompletionStage<Done> NO_WAIT = CompletableFuture.completedStage(Done.getInstance());

    /** One row of the table. The queue's lock guards {@code count}. */
    private static final class Row {
        final UUID id = UUID.randomUUID();
        final CompletableFuture<Done> stored = new CompletableFuture<>();
        final Instant at;
        final AuditEntry entry;
        long count = 1;

        Row(Instant at, AuditEntry entry) {
            this.at = at;
            this.entry = entry;
        }
    }

    private final Function<List<AuditRows.Write>, CompletionStage<Done>> writer;
    private final InstantSource clock;
    private final Counter lost;

    /** The rows that are new, or whose count has risen since it was stored. */
    private final Set<Row> waiting = new LinkedHashSet<>();

    /** The rows of the current minute that equal requests share. */
    private final Map<AuditEntry, Row> shared = new HashMap<>();

    /** The different refusals of the current minute, by the id of the key. */
    private final Map<Optional<String>, Integer> refusals = new HashMap<>();

    private Instant minute = Instant.EPOCH;
    private boolean writing;

    /** Whether the last write failed. Then only {@link #flush} tries again, and no request waits. */
    private boolean failing;

    AuditQueue(
            Function<List<AuditRows.Write>, CompletionStage<Done>> writer, InstantSource clock, MeterRegistry meters) {
        this.writer = writer;
        this.clock = clock;
        this.lost = Counter.builder("spg99.audit.lost").register(meters);
        Gauge.builder("spg99.audit.waiting", this, AuditQueue::length).register(meters);
    }

    /**
     * Queues the entry of a request that has just ended.
     *
     * @param mayShare whether equal requests may share an entry, as refusals and anonymous requests always do
     * @return completes when the caller need not wait any longer, which is never later than the entry is stored
     */
    public CompletionStage<Done> add(AuditEntry entry, boolean mayShare) {
        Row row;
        synchronized (this) {
            Optional<Row> added = enqueue(entry, mayShare);
            if (added.isEmpty() || failing) {
                return NO_WAIT;
            }
            row = added.get();
        }
        flush();
        return row.stored.minimalCompletionStage();
    }

    /** Returns the new row, or empty if the request was counted in another one or lost. */
    private Optional<Row> enqueue(AuditEntry full, boolean mayShare) {
        Instant now = clock.instant();
        beginMinute(now.truncatedTo(ChronoUnit.MINUTES));
        boolean limited = full.anonymous() || full.body().result().equals(AuditEntry.REFUSED);
        boolean surplus = limited
                && !shared.containsKey(full)
                && refusals.merge(full.body().keyId(), 1, Integer::sum) > DETAILED_REFUSALS;
        AuditEntry entry = surplus ? full.withoutDetails() : full;
        Row same = limited || mayShare ? shared.get(entry) : null;
        boolean needsRoom = same == null || !waiting.contains(same);
        if (needsRoom && waiting.size() >= (entry.anonymous() ? CAPACITY_FOR_ANONYMOUS : CAPACITY)) {
            lost.increment();
            return Optional.empty();
        }
        if (same != null) {
            same.count++;
            waiting.add(same);
            return Optional.empty();
        }
        Row row = new Row(now, entry);
        waiting.add(row);
        if ((limited || mayShare) && shared.size() < CAPACITY) {
            shared.put(entry, row);
        }
        return Optional.of(row);
    }

    private void beginMinute(Instant current) {
        if (!current.equals(minute)) {
            minute = current;
            shared.clear();
            refusals.clear();
        }
    }

    /** Begins to write what is waiting, unless a write is in progress. */
    void flush() {
        List<Row> batch;
        List<AuditRows.Write> writes;
        synchronized (this) {
            if (writing || waiting.isEmpty()) {
                return;
            }
            writing = true;
            batch = waiting.stream().limit(BATCH).toList();
            writes = batch.stream()
                    .map(row -> new AuditRows.Write(row.id, row.at, row.count, row.entry))
                    .toList();
        }
        writer.apply(writes).whenComplete((done, failure) -> {
            if (failure != null) {
                onFailed(failure);
                return;
            }
            boolean more = onStored(batch, writes);
            batch.forEach(row -> row.stored.complete(done));
            if (more) {
                flush();
            }
        });
    }

    /** Returns true if another write should follow at once. A few higher counts can wait for the next flush. */
    private synchronized boolean onStored(List<Row> batch, List<AuditRows.Write> writes) {
        writing = false;
        failing = false;
        batch.forEach(waiting::remove);
        boolean more = waiting.size() >= BATCH || waiting.stream().anyMatch(row -> !row.stored.isDone());
        for (int i = 0; i < batch.size(); i++) {
            if (batch.get(i).count > writes.get(i).count()) {
                waiting.add(batch.get(i));
            }
        }
        return more;
    }

    private synchronized void onFailed(Throwable failure) {
        if (!failing) {
            LOG.warn("cannot write the audit log, so its entries wait in memory: reason={}", failure.getMessage());
        }
        writing = false;
        failing = true;
    }

    synchronized int length() {
        return waiting.size();
    }
}
