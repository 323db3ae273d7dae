package io.spg99.client.each;

import io.spg99.client.command.Call;
import io.spg99.client.each.EachResult.Status;
import io.spg99.client.each.EachSelection.Selected;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Progress;
import io.spg99.client.io.StatusLine;
import io.spg99.client.postgres.BackgroundWork;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Works on databases in their order, several at a time, and shows the progress. After a stop, running work finishes.
 */
final class EachStage implements AutoCloseable {

    /** One database can be unavailable by itself. After this many, each further one would only wait in vain too. */
    private static final int MAX_PLATFORM_FAILURES = 3;

    /** The progress names the runs that have taken this long. */
    private static final Duration SLOW = Duration.ofSeconds(10);

    private static final int MOST_NAMED = 3;

    /** A program that logs in to none of the databases may be failing in another one that its own settings name. */
    private static final int MAX_WITHOUT_LOGIN = 3;

    private static final long START_POLL_MILLIS = 100;

    private final Call call;
    private final int total;
    private final int maxFailures;
    private final Progress.Step step;

    private final List<EachResult> results = new ArrayList<>();
    private int failures;
    private int platformFailures;
    private int withoutLogin;
    private boolean neverConnected;

    /** The {@link System#nanoTime} at which each running work began, the oldest first. */
    private final Map<Selected, Long> running = new LinkedHashMap<>();

    /** The {@link System#nanoTime} of the last result. */
    private long lastEnd;

    /** This failure has ended the stage, and concerns no single database. */
    private Optional<RuntimeException> broken = Optional.empty();

    EachStage(Call call, Progress progress, String name, int total, int maxFailures) {
        this.call = call;
        this.total = total;
        this.maxFailures = maxFailures;
        this.step = progress.step(name, this::state);
    }

    private synchronized String state(Duration elapsed) {
        long now = System.nanoTime();
        Map<String, Duration> times = new LinkedHashMap<>();
        running.forEach((database, began) -> times.put(database.name().toString(), Duration.ofNanos(now - began)));
        return state(results.size(), failures, total, elapsed, Duration.ofNanos(now - lastEnd)) + slow(times);
    }

    /** @param running how long each database has been running, the longest first */
    static String slow(Map<String, Duration> running) {
        List<String> slow = running.entrySet().stream()
                .filter(run -> run.getValue().compareTo(SLOW) >= 0)
                .map(run -> "%s (%s)".formatted(run.getKey(), Progress.time(run.getValue())))
                .toList();
        int named = Math.min(slow.size(), MOST_NAMED);
        return slow.isEmpty()
                ? ""
                : "; still running: " + String.join(", ", slow.subList(0, named))
                        + (named < slow.size() ? " and %d more".formatted(slow.size() - named) : "");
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

    /**
     * Returns when all work that it has begun has ended. A {@link Failure} of the work is its database's result.
     *
     * @param mayStartBeside gets the databases that are running, and decides whether another one may begin
     */
    void run(
            List<Selected> databases,
            int parallel,
            Predicate<Set<Selected>> mayStartBeside,
            Function<Selected, EachResult> work) {
        Iterator<Selected> queue = databases.iterator();
        List<BackgroundWork<Boolean>> workers = IntStream.range(0, Math.min(parallel, databases.size()))
                .mapToObj(worker -> new BackgroundWork<>("cannot run", () -> {
                    for (Optional<Selected> next = take(queue, mayStartBeside);
                            next.isPresent();
                            next = take(queue, mayStartBeside)) {
                        runOne(next.get(), work);
                    }
                    return true;
                }))
                .toList();
        workers.forEach(BackgroundWork::join);
        Optional<RuntimeException> cause = broken();
        if (cause.isPresent()) {
            throw cause.get();
        }
    }

    private synchronized Optional<Selected> take(Iterator<Selected> queue, Predicate<Set<Selected>> mayStartBeside) {
        try {
            while (goesOn() && queue.hasNext() && !running.isEmpty() && !mayStartBeside.test(running.keySet())) {
                wait(START_POLL_MILLIS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Optional.empty();
        }
        Optional<Selected> next = goesOn() && queue.hasNext() ? Optional.of(queue.next()) : Optional.empty();
        next.ifPresent(database -> running.put(database, System.nanoTime()));
        return next;
    }

    private synchronized void leave(Selected database) {
        running.remove(database);
        notifyAll();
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
        } finally {
            leave(database);
        }
    }

    private synchronized void add(EachResult result, boolean ofPlatform) {
        results.add(result);
        lastEnd = System.nanoTime();
        failures += result.hasFailed() ? 1 : 0;
        platformFailures += ofPlatform ? 1 : 0;
        withoutLogin += result.details().isTrue(EachTask.NO_LOGIN) ? 1 : 0;
        neverConnected |= result.details().isTrue(EachTask.NEVER_CONNECTED);
    }

    /** @throws Failure if the stage has ended because the program does not use the databases that it is given */
    synchronized void requireConnections() {
        if (neverConnected) {
            throw Failure.failed("the program has reported a success without connecting to its database. If it ignores"
                    + " DATABASE_URL and PGHOST, it may have changed another database: check that, and make it use"
                    + " these variables. If it need not connect, add --allow-unconnected");
        }
        if (withoutLogin >= MAX_WITHOUT_LOGIN) {
            throw Failure.failed(
                    "the program has failed %d times without logging in. Mend its error, and check that it uses DATABASE_URL or PGHOST"
                            .formatted(withoutLogin));
        }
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
                && withoutLogin < MAX_WITHOUT_LOGIN
                && !neverConnected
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
        StatusLine.clear(call.caller());
    }
}
