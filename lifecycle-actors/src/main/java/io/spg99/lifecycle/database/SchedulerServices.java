package io.spg99.lifecycle.database;

import com.typesafe.config.Config;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.spg99.compute.job.JobReport;
import io.spg99.compute.server.StartQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * What the scheduled jobs of a node's databases share.
 *
 * @param wakes limits how many databases wake for jobs at once
 * @param clientsWait says, without blocking, whether other wakes wait for their turn on this node
 * @param awaitListeners lets the clients that wait for a database's notifications listen on its new writer
 */
public record SchedulerServices(
        StartQueue wakes,
        BooleanSupplier clientsWait,
        Timer delay,
        Counter succeeded,
        Counter failed,
        Function<String, CompletionStage<?>> awaitListeners) {

    public SchedulerServices withListeners(Function<String, CompletionStage<?>> await) {
        return new SchedulerServices(wakes, clientsWait, delay, succeeded, failed, await);
    }

    public static SchedulerServices from(Config config, BooleanSupplier clientsWait, MeterRegistry meters) {
        int configured = config.getInt("spg99.lifecycle.job-wakes-at-once");
        int atOnce = configured > 0 ? configured : Runtime.getRuntime().availableProcessors();
        return of(atOnce, clientsWait, meters);
    }

    /** Returns services whose metrics nobody reads. */
    public static SchedulerServices unmeasured() {
        return of(1, () -> false, new SimpleMeterRegistry());
    }

    public static SchedulerServices of(int wakesAtOnce, BooleanSupplier clientsWait, MeterRegistry meters) {
        return new SchedulerServices(
                new StartQueue(wakesAtOnce),
                clientsWait,
                Timer.builder("spg99.job.delay")
                        .description("time from the due time of a scheduled job to the start of its run")
                        .register(meters),
                runs("succeeded", meters),
                runs("failed", meters),
                id -> CompletableFuture.completedStage(true));
    }

    private static Counter runs(String outcome, MeterRegistry meters) {
        return Counter.builder("spg99.job.runs")
                .description("runs of scheduled jobs that have ended")
                .tag("outcome", outcome)
                .register(meters);
    }

    public void count(JobReport report) {
        report.delays().forEach(delay::record);
        succeeded.increment(report.succeeded());
        failed.increment(report.failures().size());
    }
}
