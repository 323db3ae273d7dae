package io.spg99.client;

import io.spg99.client.EachResult.Status;
import io.spg99.client.EachSelection.Selected;
import io.spg99.client.transfer.Background;
import io.spg99.client.transfer.Progress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.IntStream;

/** Works on databases in their order, several at a time, and shows the progress. After a stop, running work finishes. */
final class EachStage implements AutoCloseable {

    /** One database can be unavailable by itself. With more, each further one would only wait in vain too. */
    private static final int MAX_PLATFORM_FAILURES = 3;

    private final Call call;
    private final int total;
    private final int maxFailures;
    private final Progress.Step step;

    private final List<EachResult> results = new ArrayList<>();
    private int failures;
    private int platformFailures;

    /** The {@link System#nanoTime} of the last result. */
    private long lastEnd;

    /** What has ended the stage without being the failure of one database. */
    private Optional<RuntimeException> broken = Optional.empty();

    EachStage(Call call, Progress progress, String name, int total, int maxFailures) {
        this.call = call;
        this.total = total;
        this.maxFailures = maxFailures;
        this.step = progress.step(name, this::state);
    }

    private synchronized String state(Duration elapsed) {
        return state(results.size(), failures, total, elapsed, Duration.ofNanos(System.nanoTime() - lastEnd));
    }

    /** The estimate comes from the time until the last result, and counts down from then on. */
    static String state(int done, int failed, int total, Duration elapsed, Duration sinceLast) {
        String counts = String.format(Locale.ROOT, "%,d of %,d", done, total)
                + (failed == 0 ? "" : String.format(Locale.ROOT, ", %,d failed", failed));
        Duration left = done == 0
                ? Duration.ZERO
                : elapsed.minus(sinceLast)
                        .multipliedBy(total - done)
                        .dividedBy(done)
                        .minus(sinceLast);
        return left.toSeconds() > 0
                ? "%s, about %s left".formatted(counts, Progress.time(left))
                : counts + ", " + Progress.time(elapsed);
    }

    /** Returns when all work that it has begun has ended. A {@link Failure} of the work is its database's result. */
    void run(List<Selected> databases, int parallel, Function<Selected, EachResult> work) {
        Iterator<Selected> queue = databases.iterator();
        List<Background<Boolean>> workers = IntStream.range(0, Math.min(parallel, databases.size()))
                .mapToObj(worker -> new Background<>("cannot run", () -> {
                    for (Optional<Selected> next = take(queue); next.isPresent(); next = take(queue)) {
                        runOne(next.get(), work);
                    }
                    return true;
                }))
                .toList();
        workers.forEach(Background::join);
        Optional<RuntimeException> cause = broken();
        if (cause.isPresent()) {
            throw cause.get();
        }
    }

    private synchronized Optional<Selected> take(Iterator<Selected> queue) {
        return goesOn() && queue.hasNext() ? Optional.of(queue.next()) : Optional.empty();
    }

    private void runOne(Selected database, Function<Selected, EachResult> work) {
        try {
            add(work.apply(database), false);
        } catch (Failure e) {
            EachResult notRun = EachResult.of(database, Status.NOT_RUN);
            add(
                    call.isInterrupted() ? notRun : notRun.failedBy(e),
                    e.isTemporary() || e.exitCode() == Failure.NOT_ALLOWED);
        } catch (RuntimeException e) {
            breakWith(e);
        }
    }

    private synchronized void add(EachResult result, boolean ofPlatform) {
        results.add(result);
        lastEnd = System.nanoTime();
        failures += result.hasFailed() ? 1 : 0;
        platformFailures += ofPlatform ? 1 : 0;
    }

    private synchronized void breakWith(RuntimeException cause) {
        broken = broken.or(() -> Optional.of(cause));
    }

    private synchronized Optional<RuntimeException> broken() {
        return broken;
    }

    synchronized boolean goesOn() {
        return failures < maxFailures
                && platformFailures < MAX_PLATFORM_FAILURES
                && broken.isEmpty()
                && !call.isInterrupted();
    }

    /** Returns the results in the order of their ends. */
    synchronized List<EachResult> results() {
        return List.copyOf(results);
    }

    /** Returns how many more databases may fail. */
    synchronized int failuresLeft() {
        return maxFailures - failures;
    }

    @Override
    public void close() {
        step.close();
        ImportCommand.clearStatus(call.caller());
    }
}
