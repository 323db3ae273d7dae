package io.spg99.compute.generation;

import io.spg99.compute.generation.InternalCommand.Timer;
import io.spg99.storage.postgres.PostgresProcess;
import io.spg99.storage.safekeeper.WriterAddress;
import io.spg99.storage.wal.Lsn;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** Runs a candidate as a standby: it replays the writer's WAL and reports its progress until it takes over. */
final class Standby {

    private static final Duration REPORT_INTERVAL = Duration.ofMillis(100);

    /** The WAL that arrives from the writer, and where it began. */
    private record Feed(Recovery from, WalProvider.Following wal) {}

    private final GenerationContext context;
    private final GenerationSpec spec;
    private final ComputeNode node;

    /** Present from FOLLOWING on; always empty if the generation is not a candidate. */
    private Optional<Feed> feed = Optional.empty();

    // The thread that reads PostgreSQL's log writes these two.
    private final AtomicReference<Lsn> replayed = new AtomicReference<>(Lsn.ZERO);
    private final AtomicReference<@Nullable WriterAddress> readableAt = new AtomicReference<>();

    Standby(GenerationContext context) {
        this.context = context;
        this.spec = context.spec();
        this.node = context.node();
    }

    /** Starts the WAL stream and the server. The directory has all WAL up to the end of {@code from}. */
    void start(Recovery from) {
        feed = Optional.of(new Feed(from, node.standbyLauncher().follow(spec, from)));
        node.files().prewarmStandby(spec);
        context.steps().start(Step.LAUNCH, () -> {
            int port = node.freePort();
            return new StepResult.Launched(
                    node.standbyLauncher().launch(spec, from, port, replayed::set, readableAt::set), port);
        });
        context.timers().startTimerWithFixedDelay(Timer.REPORT_REPLAY, REPORT_INTERVAL);
    }

    /** The WAL stream, if one was ever started. */
    Optional<WalProvider.Following> stream() {
        return feed.map(Feed::wal);
    }

    /** Why the WAL stream has failed for good; empty while it works. */
    Optional<String> failure() {
        return feed.orElseThrow().wal().failure();
    }

    void report() {
        Lsn received = feed.orElseThrow().wal().received();
        context.owner()
                .tell(new GenerationEvent.Followed(
                        spec.generation(), received, replayed.get(), Optional.ofNullable(readableAt.get())));
    }

    void stopReporting() {
        context.timers().cancel(Timer.REPORT_REPLAY);
    }

    /** Starts the step that replays the WAL up to exactly {@code end} and promotes the server. */
    void takeOver(Recovery end, PostgresProcess process) {
        Feed followed = feed.orElseThrow();
        context.steps()
                .run(
                        Step.TAKE_OVER,
                        () -> node.standbyLauncher()
                                .takeOver(spec, followed.from(), end, followed.wal(), replayed::get, process));
    }
}
