package io.spg99.compute.capacity;

import io.spg99.base.thread.Delay;
import io.spg99.base.time.ClusterClock;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** One server's entry in the {@link MemoryLedger}, whose lock guards it. Any thread may call the public methods. */
public final class MemoryCharge {

    /** A server is sampled each second at first, and its charge follows the samples from this one on. */
    private static final int FIRST_COUNTED_SAMPLE = 3;

    /** A database that has not begun to stop this long after it was asked to is in use again. */
    private static final Duration ANSWER_LIMIT = Duration.ofSeconds(2);

    /** A Database actor does not stop a writer that was used more recently. */
    private static final Duration PAUSE = Duration.ofSeconds(1);

    /** A writer that has come by a handoff stays this long, so that a shifting load sends none back and forth. */
    private static final Duration STAY_AFTER_HANDOFF = Duration.ofMinutes(5);

    /** A failed move costs a candidate and any standby, so the time until the next one doubles within these limits. */
    private static final Duration FIRST_STAY = Duration.ofMinutes(10);

    private static final Duration LONGEST_STAY = Duration.ofHours(4);

    private final MemoryLedger ledger;

    /** Empty for the platform's own servers. */
    final Optional<String> tenant;

    final MemoryNeed need;
    final Urgency urgency;
    final Instant since;
    private final CompletableFuture<Void> admission = new CompletableFuture<>();

    private Optional<String> database = Optional.empty();
    private int samples;
    private long ownBytes;
    private boolean ending;
    private boolean resting;

    /** Present for a tenant's writer and for a replica. */
    private Optional<MemoryRelief> relief = Optional.empty();

    /** Empty if the database must not be stopped early. */
    private Optional<Instant> lastUsed = Optional.empty();

    /** Present for a standby, until it takes over. */
    private Optional<Runnable> giveWay = Optional.empty();

    private Instant askedToSleep = Instant.MIN;
    private Instant askedToMove = Instant.MIN;

    /** Until then, the writer does not move for CPU time. A lack of memory moves it all the same. */
    private Instant staysUntil = Instant.MIN;

    private int failedMoves;

    MemoryCharge(MemoryLedger ledger, Optional<String> tenant, MemoryNeed need, Urgency urgency, Instant since) {
        this.tenant = tenant;
        this.ledger = ledger;
        this.need = need;
        this.urgency = urgency;
        this.since = since;
    }

    /** Completes when the server may start. Its dependents run with the ledger's lock held, and must not block. */
    public CompletableFuture<Void> admission() {
        return admission;
    }

    /** A standby that waits for memory does not stop the writer of its own database. */
    public void belongsTo(String databaseId) {
        ledger.change(() -> database = Optional.of(databaseId));
    }

    Optional<String> database() {
        return database;
    }

    /** @param bytes what the server's processes use beside {@code shared_buffers} */
    public void measured(long bytes) {
        ledger.change(() -> {
            samples = Math.min(samples + 1, FIRST_COUNTED_SAMPLE);
            ownBytes = bytes;
        });
    }

    /** Charges only {@code shared_buffers}, for a server that waits and so cannot grow. */
    public void rests() {
        ledger.change(() -> {
            samples = FIRST_COUNTED_SAMPLE;
            resting = true;
        });
    }

    /** The server has become the writer or a replica of a tenant's database. */
    public void serves(MemoryRelief offered) {
        ledger.change(() -> relief = Optional.of(offered));
    }

    /** The server has become the writer in a handoff. */
    public void tookOver(Instant now) {
        ledger.change(() -> staysUntil = now.plus(STAY_AFTER_HANDOFF));
    }

    /** A move for CPU time has failed. It is harmless to call this again. */
    public void stays(Instant now) {
        ledger.change(() -> {
            if (!isStaying(now)) {
                staysUntil = now.plus(Delay.doubled(FIRST_STAY, LONGEST_STAY, ++failedMoves));
            }
        });
    }

    /** @param end ends the standby when another server needs its memory; empty once the standby takes over */
    public void givesWay(Optional<Runnable> end) {
        ledger.change(() -> giveWay = end);
    }

    /** @param when empty if the database must not be stopped early */
    public void lastUsed(Optional<Instant> when) {
        ledger.change(() -> lastUsed = when);
    }

    /** The server is stopping, so the node need not stop another one to get this memory. */
    public void ends() {
        ledger.change(() -> ending = true);
    }

    /** The server's processes have ended, or it no longer waits. It is harmless to call this again. */
    public void release() {
        ledger.remove(this);
    }

    /** Like {@link #release}, but the memory stays reserved for a moment for the next writer of this database. */
    public void keepFor(String databaseId) {
        ledger.change(() -> {
            ending = false;
            relief = Optional.empty();
            ledger.keep(databaseId, this);
        });
    }

    long ownBytes() {
        return ownBytes;
    }

    long bytes(CapacitySettings settings) {
        long expected = expected(settings);
        return samples < FIRST_COUNTED_SAMPLE ? Math.max(settings.atStart(need), expected) : expected;
    }

    /** Returns the charge without the surplus of the first seconds, for which no database should be stopped. */
    long expected(CapacitySettings settings) {
        long measured = need.shared() + ownBytes;
        if (resting) {
            return measured;
        }
        return settings.charge(need, samples < FIRST_COUNTED_SAMPLE ? Math.max(need.least(), measured) : measured);
    }

    boolean isLeaving(Instant now) {
        return ending || (askedToSleep.isAfter(now.minus(ANSWER_LIMIT)) && !ClusterClock.isAhead(askedToSleep, now));
    }

    boolean isIdle(CapacitySettings settings, Instant now) {
        return isUnusedFor(settings.earlySleepAfter(), now);
    }

    /** Returns true if the server can probably be stopped at this moment, although its clients will come again. */
    boolean isBetweenUses(Instant now) {
        return isUnusedFor(PAUSE, now);
    }

    private boolean isUnusedFor(Duration time, Instant now) {
        return relief.isPresent()
                && !isLeaving(now)
                && lastUsed.filter(used -> !used.plus(time).isAfter(now)).isPresent();
    }

    boolean canGiveWay(Instant now) {
        return giveWay.isPresent() && !isLeaving(now);
    }

    void askToGiveWay(Instant now) {
        askedToSleep = now;
        giveWay.orElseThrow().run();
    }

    boolean isMovable(Instant now) {
        return relief.filter(MemoryRelief::canMove).isPresent() && !isLeaving(now);
    }

    boolean isStaying(Instant now) {
        return staysUntil.isAfter(now) && !ClusterClock.isAhead(staysUntil, now.plus(LONGEST_STAY));
    }

    Optional<MovableWriter> describe(CapacitySettings settings) {
        return relief.flatMap(writer -> writer.describe(Math.max(bytes(settings), settings.atStart(need))));
    }

    Instant idleSince() {
        return lastUsed.orElseThrow();
    }

    void askToSleep(Instant now) {
        askedToSleep = now;
        lastUsed = Optional.of(now);
        relief.orElseThrow().sleep();
    }

    Instant askedToMove() {
        return askedToMove;
    }

    void askToMove(CapacitySettings settings, Optional<String> target, Instant now) {
        askedToMove = now;
        relief.orElseThrow().move(bytes(settings), target);
    }
}
