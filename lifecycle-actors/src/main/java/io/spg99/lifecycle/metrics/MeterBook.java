package io.spg99.lifecycle.metrics;

import io.spg99.gateway.metrics.Traffic;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.Done;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Collects the metrics and usage of one node's databases between two writes. Adding never blocks. While the catalog is
 * unavailable, metrics are dropped, and usage is kept and later written exactly once. Thread-safe.
 */
public final class MeterBook implements Meter {

    private static final Logger LOG = LoggerFactory.getLogger(MeterBook.class);

    /** Length of a step. */
    public static final Duration STEP = Duration.ofSeconds(10);

    /** The most samples in memory, which take a few MB. Further ones are dropped. */
    static final int MAX_MEASURED = 20_000;

    static final int MAX_WOKEN = 1_000;

    /** The most hourly usage records in memory while writes fail, which take a few MB. Further usage is dropped. */
    static final int MAX_USED = 100_000;

    /** The time limit for the last batch, when the node stops. */
    private static final Duration LAST_LIMIT = Duration.ofMillis(800);

    private record Key(String databaseId, Instant at) {}

    private final MeterStore store;
    private final Clock clock;
    private final String writer = UUID.randomUUID().toString();
    private Map<Key, Sample> measured = new HashMap<>();
    private List<MeterStore.Woken> woken = new ArrayList<>();
    private Map<Key, MeterStore.Used> used = new HashMap<>();
    private long number;
    /** A batch to write again, because the outcome of its write is unknown. */
    private Optional<MeterStore.Batch> unsure = Optional.empty();

    private boolean writing;
    private CompletionStage<Done> last = CompletableFuture.completedStage(Done.getInstance());
    /** True once a failure to write has been logged. */
    private boolean failing;

    public MeterBook(MeterStore store, Clock clock) {
        this.store = store;
        this.clock = clock;
    }

    @Override
    public void measured(String databaseId, Sample sample) {
        measured(databaseId, clock.instant(), sample);
    }

    @Override
    public void measured(String databaseId, Instant at, Sample sample) {
        Key key = new Key(databaseId, Resolution.floor(at, STEP));
        synchronized (this) {
            if (measured.size() < MAX_MEASURED || measured.containsKey(key)) {
                measured.merge(key, sample, Sample::plus);
            }
        }
    }

    @Override
    public void woke(String databaseId, Map<String, Duration> phases) {
        MeterStore.Woken wake = new MeterStore.Woken(databaseId, clock.instant(), phases);
        synchronized (this) {
            if (woken.size() < MAX_WOKEN) {
                woken.add(wake);
            }
        }
    }

    @Override
    public void used(String databaseId, double cuSeconds, long sentBytes) {
        Instant hour = clock.instant().truncatedTo(ChronoUnit.HOURS);
        Key key = new Key(databaseId, hour);
        synchronized (this) {
            if (used.size() < MAX_USED || used.containsKey(key)) {
                used.merge(
                        key,
                        new MeterStore.Used(databaseId, hour, cuSeconds, sentBytes),
                        (before, more) -> new MeterStore.Used(
                                databaseId,
                                hour,
                                before.cuSeconds() + more.cuSeconds(),
                                before.sentBytes() + more.sentBytes()));
            }
        }
    }

    /** Adds the client traffic of this node's Gateway. */
    public void add(Traffic traffic) {
        measured(
                traffic.databaseId(),
                Sample.EMPTY
                        .with(Figure.TRANSACTIONS, traffic.transactions())
                        .with(Figure.RECEIVED_BYTES, traffic.received())
                        .with(Figure.SENT_BYTES, traffic.sent())
                        .with(Figure.POOL_WAIT_SECONDS, traffic.waited().toNanos() / 1e9));
        used(traffic.databaseId(), 0, traffic.sent());
    }

    @Override
    public Optional<String> exhausted() {
        return store.exhausted();
    }

    /** Writes what was collected, or joins the write that is in progress. Never fails. */
    public synchronized CompletionStage<Done> flush() {
        if (writing) {
            return last;
        }
        MeterStore.Batch batch = unsure.orElseGet(this::take);
        if (batch.isEmpty()) {
            return CompletableFuture.completedStage(Done.getInstance());
        }
        writing = true;
        last = store.write(batch).handle((done, failure) -> {
            written(batch, Optional.ofNullable(failure));
            return Done.getInstance();
        });
        return last;
    }

    private MeterStore.Batch take() {
        List<MeterStore.Measured> steps = new ArrayList<>();
        measured.forEach((key, sample) -> steps.add(new MeterStore.Measured(key.databaseId(), key.at(), sample)));
        number++;
        MeterStore.Batch batch = new MeterStore.Batch(writer, number, steps, woken, List.copyOf(used.values()));
        measured = new HashMap<>();
        woken = new ArrayList<>();
        used = new HashMap<>();
        return batch;
    }

    private synchronized void written(MeterStore.Batch batch, Optional<Throwable> failure) {
        writing = false;
        unsure = failure.isEmpty()
                ? Optional.empty()
                : Optional.of(batch.withoutMeasurements()).filter(left -> !left.isEmpty());
        if (failure.isPresent() != failing) {
            failing = failure.isPresent();
            if (failing) {
                LOG.info(
                        "cannot write to the catalog; metrics are dropped, and usage will be written later: reason={}",
                        String.valueOf(failure.get()));
            } else {
                LOG.info("metrics are being written to the catalog again");
            }
        }
    }

    /** Writes the remaining usage when the node stops, within a short time limit. The result never fails. */
    public CompletionStage<Done> finish() {
        // The first flush may only join a running write, or repeat a failed one.
        return flush().thenCompose(done -> flush())
                .toCompletableFuture()
                .copy()
                .orTimeout(LAST_LIMIT.toMillis(), TimeUnit.MILLISECONDS)
                .exceptionally(failure -> {
                    LOG.info("cannot save the usage of the last seconds: reason={}", failure.toString());
                    return Done.getInstance();
                });
    }
}
