package io.spg99.cluster.pacing;

import com.typesafe.config.Config;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ThreadFactory;
import org.apache.pekko.actor.Scheduler;
import org.apache.pekko.dispatch.DispatcherPrerequisites;
import org.apache.pekko.dispatch.ExecutorServiceConfigurator;
import org.apache.pekko.dispatch.ExecutorServiceFactory;
import org.apache.pekko.dispatch.ForkJoinExecutorConfigurator;
import scala.concurrent.ExecutionContext;

/** As the {@code executor} of a dispatcher, it puts a {@link BatchingExecutor} in front of the fork-join pool. */
public final class BatchingExecutorConfigurator extends ExecutorServiceConfigurator {

    private final ForkJoinExecutorConfigurator pools;
    private final Scheduler scheduler;

    /** Called by Pekko. */
    public BatchingExecutorConfigurator(Config config, DispatcherPrerequisites prerequisites) {
        super(config, prerequisites);
        this.pools = new ForkJoinExecutorConfigurator(config.getConfig("fork-join-executor"), prerequisites);
        this.scheduler = prerequisites.scheduler();
    }

    @Override
    public ExecutorServiceFactory createExecutorServiceFactory(String id, ThreadFactory threads) {
        ExecutorServiceFactory factory = pools.createExecutorServiceFactory(id, threads);
        return () -> assisted(factory.createExecutorService());
    }

    /** The timer runs on the scheduler's thread, and ends with the scheduler. */
    private ExecutorService assisted(ExecutorService pool) {
        BatchingExecutor executor = new BatchingExecutor(pool, System::nanoTime);
        try {
            scheduler.scheduleWithFixedDelay(
                    TicklessScheduler.SHORTEST_SHARED,
                    TicklessScheduler.SHORTEST_SHARED,
                    executor::assist,
                    ExecutionContext.fromExecutor(Runnable::run));
            return executor;
        } catch (IllegalStateException e) {
            // The ActorSystem has ended, and a late task needs a pool again.
            return pool;
        }
    }
}
