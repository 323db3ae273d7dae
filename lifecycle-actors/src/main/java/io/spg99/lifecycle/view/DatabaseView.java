package io.spg99.lifecycle.view;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.annotation.JsonNaming;
import io.spg99.base.message.MessageBounds;
import io.spg99.gateway.login.PoolMode;
import io.spg99.lifecycle.LifecycleMessage;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.IdleTimeout;
import io.spg99.lifecycle.model.Limits;
import io.spg99.lifecycle.model.Profile;
import io.spg99.lifecycle.model.StorageState;
import io.spg99.lifecycle.model.Tunables;
import io.spg99.postgres.PostgresMajor;
import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.safekeeper.TimelineBase;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * What users see of a database: the fields that the HTTP API shows, in their order. Empty means not known or not
 * applicable now; it is {@code null} in JSON.
 *
 * @param tenant name of the owner
 * @param generation the last generation that was started; 1 is the database's creation
 * @param workerId node on which the database's actor (and writer) runs
 * @param currentScale 1 if there is a writer, else 0
 * @param targetScale 1 if a writer runs or is wanted
 * @param currentProfile the profile of the writer; while the database sleeps, that of the next one
 * @param idleTimeout as {@link IdleTimeout#format}
 * @param scaleReason why {@code targetProfile} was chosen, if it was
 * @param autoscaleDecision the explanation of the autoscaler's last decision
 * @param profileEnforcement {@code cgroup}, or {@code settings} if its CPU time is not limited
 * @param poolMode the default for clients that choose no mode
 * @param minProfileChosen see {@link Tunables}, also for {@code maxProfileChosen}
 * @param walLsn end of the WAL that the quorum has, {@code %X/%X}
 * @param databaseBytes what the storage limit counts
 * @param storageState a {@link StorageState#word}
 * @param changedAt the last change; it lags while the database is awake
 * @param more see {@link Tunables}; the API shows each of these settings as a field
 */
@JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
public record DatabaseView(
        String id,
        String name,
        String tenant,
        Profile size,
        String state,
        String timelineId,
        int generation,
        Optional<String> workerId,
        Instant createdAt,
        Optional<Instant> lastUsedAt,
        int activeConnections,
        int currentScale,
        int targetScale,
        Profile currentProfile,
        Profile targetProfile,
        Optional<Profile> candidateProfile,
        String scaleState,
        boolean freezeNewCheckouts,
        Optional<String> scaleFailureReason,
        String idleTimeout,
        boolean autoscale,
        Profile minProfile,
        Profile maxProfile,
        Optional<String> lastError,
        Optional<Long> storageBytes,
        Optional<String> walLsn,
        Optional<String> snapshotLsn,
        Optional<String> scaleReason,
        Optional<String> autoscaleDecision,
        Optional<String> profileEnforcement,
        PoolMode poolMode,
        Boolean minProfileChosen,
        Boolean maxProfileChosen,
        Optional<Long> databaseBytes,
        Optional<String> storageState,
        Optional<Instant> changedAt,
        @JsonUnwrapped HistoryView history,
        @JsonUnwrapped ReadersView readers,
        @JsonUnwrapped Limits limits,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) Map<String, String> more)
        implements LifecycleMessage {

    public DatabaseView {
        // Earlier releases wrote views without these fields.
        poolMode = Objects.requireNonNullElse(poolMode, PoolMode.TRANSACTION);
        minProfileChosen = Objects.requireNonNullElse(minProfileChosen, minProfile != maxProfile);
        maxProfileChosen = Objects.requireNonNullElse(maxProfileChosen, minProfile != maxProfile);
        more = Map.copyOf(Objects.requireNonNullElse(more, Map.of()));
        scaleFailureReason = scaleFailureReason.map(MessageBounds::text);
        lastError = lastError.map(MessageBounds::text);
        scaleReason = scaleReason.map(MessageBounds::text);
        autoscaleDecision = autoscaleDecision.map(MessageBounds::text);
        profileEnforcement = profileEnforcement.map(MessageBounds::text);
    }

    @JsonProperty(access = JsonProperty.Access.READ_ONLY)
    public SafekeeperGroup safekeeperGroup() {
        return new TimelineId(timelineId).group();
    }

    /** Returns the major version. A view without a build is of the bundled one. */
    @JsonProperty(access = JsonProperty.Access.READ_ONLY)
    public int postgresVersion() {
        return history.postgresBuild()
                .flatMap(PostgresMajor::ofBuild)
                .orElse(PostgresMajor.BUNDLED)
                .number();
    }

    /** Returns the view of a database whose actor has reported nothing yet. */
    public static DatabaseView of(DatabaseSpec spec, String state, Instant createdAt) {
        Tunables tunables = spec.tunables();
        return new DatabaseView(
                spec.databaseId(),
                spec.name(),
                spec.tenant(),
                spec.size(),
                state,
                spec.timelineId(),
                TimelineBase.CREATION,
                Optional.empty(),
                createdAt,
                Optional.empty(),
                0,
                0,
                0,
                spec.size(),
                spec.size(),
                Optional.empty(),
                STEADY,
                false,
                Optional.empty(),
                IdleTimeout.format(tunables.idleTimeout()),
                tunables.autoscale(),
                tunables.minProfile(),
                tunables.maxProfile(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                tunables.poolMode(),
                tunables.minProfileChosen(),
                tunables.maxProfileChosen(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                HistoryView.of(tunables.retention(), spec.from().map(Copy::source), spec.preparation(), spec.build()),
                ReadersView.of(tunables.readers()),
                tunables.limits(),
                tunables.more());
    }

    /** {@code scale_state} when no change of profile is under way. */
    public static final String STEADY = "STEADY";
}
