package io.spg99.simulation;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.spg99.simulation.world.Coverage;
import io.spg99.simulation.world.HistorySimulation;
import io.spg99.simulation.world.HistoryVisited;
import io.spg99.simulation.world.Trace;
import io.spg99.simulation.world.Violation;
import io.spg99.simulation.world.WalSimulation;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import org.slf4j.LoggerFactory;

/** Runs the seeds of one simulation. */
final class Seeds {

    private static final int TRACE_LINES = 120;

    static final Seeds WAL = new Seeds(
            WalSimulation::run,
            Coverage.Visited.values(),
            List.of("io.spg99.safekeeper.receive", "io.spg99.storage.safekeeper", "io.spg99.safekeeper.serve"));

    /** Some seeds of this simulation must fail, because otherwise it could not tell whether writers check the group. */
    static final Seeds WAL_WITHOUT_GROUP_CHECK = new Seeds(WalSimulation::runWithoutGroupCheck, WAL.states, WAL.loud);

    static final Seeds HISTORY = new Seeds(
            HistorySimulation::run,
            HistoryVisited.values(),
            List.of("io.spg99.snapshot", "io.spg99.storage.safekeeper"));

    /** Runs one seed, and throws {@link Violation} if a rule is broken. */
    @FunctionalInterface
    private interface OneSeed {
        Coverage run(long seed, Trace trace);
    }

    private final OneSeed simulation;
    private final Enum<?>[] states;

    /** The loggers of the production code that the simulation does not replace. Thousands of runs would flood them. */
    private final List<String> loud;

    /** @param failed the lowest seed that broke a rule */
    record Result(long done, Coverage coverage, OptionalLong failed) {}

    private Seeds(OneSeed simulation, Enum<?>[] states, List<String> loud) {
        this.simulation = simulation;
        this.states = states;
        this.loud = loud;
    }

    void quietLogs() {
        loud().forEach(logger -> logger.setLevel(Level.ERROR));
    }

    private List<Logger> loud() {
        return loud.stream()
                .map(LoggerFactory::getLogger)
                .filter(Logger.class::isInstance)
                .map(Logger.class::cast)
                .toList();
    }

    /** Sends the production code's own log into the trace of this run. */
    private <T> T logInto(Trace trace, Callable<T> run) throws Exception {
        AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                trace.say("[" + event.getFormattedMessage() + "]");
            }
        };
        appender.start();
        List<Logger> loggers = loud();
        loggers.forEach(logger -> {
            logger.setLevel(Level.INFO);
            logger.setAdditive(false);
            logger.addAppender(appender);
        });
        try {
            return run.call();
        } finally {
            loggers.forEach(logger -> {
                logger.detachAppender(appender);
                logger.setAdditive(true);
            });
            quietLogs();
        }
    }

    /**
     * Runs seeds {@code [from, from + count)} on as many threads as there are processors, until all are done or one
     * fails.
     *
     * @param progress is told from time to time how many are done
     */
    Result run(long from, long count, LongConsumer progress) {
        AtomicLong next = new AtomicLong(from);
        AtomicLong failed = new AtomicLong(Long.MAX_VALUE);
        AtomicLong done = new AtomicLong();
        Coverage coverage = new Coverage(states);
        List<Thread> threads = new ArrayList<>();
        for (int i = 0; i < Runtime.getRuntime().availableProcessors(); i++) {
            threads.add(Thread.ofVirtual().start(() -> {
                for (long seed = next.getAndIncrement(); seed < from + count && seed < failed.get(); ) {
                    try {
                        Coverage mine = simulation.run(seed, Trace.off());
                        synchronized (coverage) {
                            coverage.addAll(mine);
                            progress.accept(done.incrementAndGet());
                        }
                    } catch (Violation | RuntimeException trouble) {
                        failed.accumulateAndGet(seed, Math::min);
                    }
                    seed = next.getAndIncrement();
                }
            }));
        }
        for (Thread thread : threads) {
            try {
                thread.join();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IllegalStateException("interrupted", e);
            }
        }
        return new Result(
                done.get(),
                coverage,
                failed.get() == Long.MAX_VALUE ? OptionalLong.empty() : OptionalLong.of(failed.get()));
    }

    /**
     * Runs one seed on a virtual thread, as the fibers are, because switching between virtual threads is cheap.
     *
     * @throws Violation if a rule is broken
     */
    Coverage run(long seed, Trace trace) {
        return onVirtualThread(
                () -> trace.isOn() ? logInto(trace, () -> simulation.run(seed, trace)) : simulation.run(seed, trace));
    }

    private static <T> T onVirtualThread(Callable<T> work) {
        FutureTask<T> task = new FutureTask<>(work);
        Thread.ofVirtual().start(task);
        try {
            return task.get();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof Violation violation) {
                throw violation;
            }
            throw new IllegalStateException("the simulation failed", e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }

    /** Runs a failed seed again, and returns the end of its trace. */
    String explain(long seed) {
        Trace trace = Trace.last(TRACE_LINES);
        String what;
        try {
            run(seed, trace);
            what = "the seed passes when it is run again: the simulation is not deterministic";
        } catch (Violation violation) {
            what = String.valueOf(violation.getMessage());
        } catch (IllegalStateException trouble) {
            what = trouble.getMessage() + ": " + trouble.getCause();
        }
        return String.join(System.lineSeparator(), trace.lines()) + System.lineSeparator() + "seed " + seed + ": "
                + what;
    }
}
