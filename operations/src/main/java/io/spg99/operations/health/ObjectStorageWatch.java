package io.spg99.operations.health;

import io.spg99.operations.health.NodeReport.Storage;
import io.spg99.storage.encryption.BucketKeyException;
import io.spg99.storage.encryption.CheckedStore;
import io.spg99.storage.encryption.PlainStore;
import io.spg99.storage.object.BucketProbe;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Decides whether object storage works for this node. While real requests succeed, it sends none of its own. It probes
 * when there was no success for an interval, which also reveals requests that hang, or when a request has failed. It
 * writes only after a real write has failed.
 */
public final class ObjectStorageWatch {

    /** Both methods block for a short, limited time, and return empty on success. */
    public interface Probe extends AutoCloseable {

        Optional<BucketProbe.Fault> read();

        Optional<BucketProbe.Fault> write();

        @Override
        void close();
    }

    /**
     * @param fault     present if reads or writes fail
     * @param hasWorked whether reads have worked at any time since the node started
     */
    record State(Storage storage, Optional<BucketProbe.Fault> fault, boolean hasWorked) {
        static final State UNKNOWN = new State(Storage.UNKNOWN, Optional.empty(), false);
    }

    private final RequestOutcomes requests;
    private final Probe probe;
    private final Supplier<Optional<CheckedStore>> store;
    private final long intervalNanos;
    private final LongSupplier nanoTime;

    private volatile State state = State.UNKNOWN;

    /** The outcomes that {@link #state} accounts for, and when it was decided. */
    private RequestOutcomes.Counts seen = RequestOutcomes.Counts.NONE;

    private long decidedAt;
    private long probedAt;

    /** A real write has failed, and no probe has written since. */
    private boolean doubtsWrites;

    /** @param store returns the node's store once that is open, without blocking */
    public ObjectStorageWatch(
            RequestOutcomes requests,
            Probe probe,
            Duration interval,
            LongSupplier nanoTime,
            Supplier<Optional<CheckedStore>> store) {
        this.store = store;
        this.requests = requests;
        this.probe = probe;
        this.intervalNanos = interval.toNanos();
        this.nanoTime = nanoTime;
        // The requests of the node's start usually make the first probe unnecessary.
        this.decidedAt = nanoTime.getAsLong();
        this.probedAt = decidedAt - intervalNanos;
    }

    /** Keys that the store refuses do not count, because nobody should save them or copy them to other nodes. */
    List<String> heldKeys() {
        return store.get()
                .filter(open -> open.refusal().isEmpty())
                .map(CheckedStore::heldKeys)
                .orElse(List.of());
    }

    /** A store that has never answered may still turn out to be encrypted. */
    boolean isPlain() {
        return state.hasWorked()
                && store.get()
                        .filter(open ->
                                open instanceof PlainStore && open.refusal().isEmpty())
                        .isPresent();
    }

    State state() {
        return state;
    }

    /**
     * Blocks while it probes. One thread calls it, several times in each interval.
     *
     * @return whether the state has changed
     */
    boolean check() {
        State before = state;
        long now = nanoTime.getAsLong();
        RequestOutcomes.Counts counts = requests.counts();
        boolean suspect = before.fault().isPresent() || counts.failures() > seen.failures();
        Optional<BucketKeyException> refusal = store.get().flatMap(CheckedStore::refusal);
        if (refusal.isPresent()) {
            // Neither requests nor probes show this fault, because the server answers them normally.
            decide(Storage.UNREADABLE, refusal.map(why -> new BucketProbe.Fault(why.reason(), why.fix())), counts);
        } else if (!suspect && counts.successes() > seen.successes()) {
            decide(Storage.OK, Optional.empty(), counts);
        } else if (now - (suspect ? probedAt : decidedAt) >= intervalNanos) {
            doubtsWrites |= counts.failedWrites() > seen.failedWrites();
            probe(counts);
            probedAt = decidedAt;
        }
        return state.storage() != before.storage();
    }

    /** A probe that fails while real requests of its kind succeed has only waited behind them. */
    private void probe(RequestOutcomes.Counts counts) {
        Optional<BucketProbe.Fault> fault =
                twice(probe::read).filter(failed -> requests.counts().reads() == counts.reads());
        if (fault.isPresent()) {
            decide(Storage.UNREADABLE, fault, counts);
            return;
        }
        if (doubtsWrites) {
            fault = twice(probe::write).filter(failed -> requests.counts().writes() == counts.writes());
            doubtsWrites = fault.isPresent();
        }
        decide(fault.isPresent() ? Storage.UNWRITABLE : Storage.OK, fault, counts);
    }

    /** One failure can come from a pause of this machine, so it takes two to raise an alarm. */
    private Optional<BucketProbe.Fault> twice(Supplier<Optional<BucketProbe.Fault>> attempt) {
        Optional<BucketProbe.Fault> first = attempt.get();
        return first.isPresent() && state.fault().isEmpty() ? attempt.get() : first;
    }

    private void decide(Storage storage, Optional<BucketProbe.Fault> fault, RequestOutcomes.Counts counts) {
        state = new State(storage, fault, state.hasWorked() || storage != Storage.UNREADABLE);
        seen = counts;
        decidedAt = nanoTime.getAsLong();
    }

    void close() {
        probe.close();
    }
}
