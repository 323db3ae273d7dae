package io.spg99.compute.generation;

import io.spg99.compute.job.JobTables;
import io.spg99.storage.postgres.PostgresProcess;
import io.spg99.storage.readthrough.ReadThroughFigures;
import io.spg99.storage.safekeeper.WriterAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Says how a {@link Step} has ended. Every step that is started ends with exactly one result. */
sealed interface StepResult {

    /** The step has succeeded and has no value to return. */
    record Done(Duration took) implements StepResult {}

    /** The step has thrown an exception, or was interrupted. */
    record Failed(String reason, boolean lacksBuild) implements StepResult {}

    record Provisioned(ServerProvisioner.Directory directory, Duration took) implements StepResult {}

    record Launched(PostgresProcess process, int port) implements StepResult {}

    record Verified(WriterAddress writer) implements StepResult {}

    /** @param complete false if the next start must configure again */
    record Configured(boolean complete, Duration took) implements StepResult {}

    record Sampled(Optional<ServerUsage> usage, ReadThroughFigures cache, Pacing pacing, long evictedNearShare)
            implements StepResult {}

    record Measured(GenerationEvent.Figures figures) implements StepResult {}

    record StatementsPolled(AgentQueries.Statements statements) implements StepResult {}

    record LoginsRead(AgentQueries.Logins logins) implements StepResult {}

    /** @param files of the sessions that wait for this poll. It has either a state or a problem */
    record JobsPolled(List<Path> files, Optional<JobTables.State> state, Optional<String> problem)
            implements StepResult {}

    record FinalCommitPrepared(FinalCommit finalCommit) implements StepResult {}

    /** @param clean whether PostgreSQL had shut down cleanly, or was never started */
    record Removed(boolean clean) implements StepResult {}
}
