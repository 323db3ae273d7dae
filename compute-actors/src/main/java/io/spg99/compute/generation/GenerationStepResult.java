package io.spg99.compute.generation;

import io.spg99.compute.job.JobTables;
import io.spg99.compute.limit.ContentsReport;
import io.spg99.compute.pace.Pacing;
import io.spg99.compute.server.ServerProvisioner;
import io.spg99.compute.server.ServerUsage;
import io.spg99.compute.sql.AgentQueries;
import io.spg99.compute.sql.FinalCommit;
import io.spg99.postgres.PostgresProcess;
import io.spg99.snapshot.readthrough.ReadThroughFigures;
import io.spg99.storage.safekeeper.WriterAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Says how a {@link GenerationStep} has ended. Every step that is started ends with exactly one result. */
sealed interface GenerationStepResult {

    /** The step has succeeded and has no value to return. */
    record Done(Duration took) implements GenerationStepResult {}

    /** The step has thrown an exception, or was interrupted. */
    record Failed(String reason, boolean lacksBuild) implements GenerationStepResult {}

    record Provisioned(ServerProvisioner.Directory directory, Duration took) implements GenerationStepResult {}

    record Launched(PostgresProcess process, int port) implements GenerationStepResult {}

    record Verified(WriterAddress writer) implements GenerationStepResult {}

    /** @param complete false if the next start must configure again */
    record Configured(boolean complete, Duration took) implements GenerationStepResult {}

    record Sampled(
            Optional<ServerUsage> usage,
            ReadThroughFigures cache,
            Pacing pacing,
            long evictedNearShare,
            ContentsReport contents)
            implements GenerationStepResult {}

    record Measured(GenerationEvent.Figures figures) implements GenerationStepResult {}

    record StatementsPolled(AgentQueries.Statements statements) implements GenerationStepResult {}

    record LoginsRead(AgentQueries.Logins logins) implements GenerationStepResult {}

    /** @param files of the sessions that wait for this poll. It has either a state or a problem */
    record JobsPolled(List<Path> files, Optional<JobTables.State> state, Optional<String> problem)
            implements GenerationStepResult {}

    record FinalCommitPrepared(FinalCommit finalCommit) implements GenerationStepResult {}

    /** @param clean whether PostgreSQL had shut down cleanly, or was never started */
    record Removed(boolean clean, Optional<ContentsReport> contents) implements GenerationStepResult {}
}
