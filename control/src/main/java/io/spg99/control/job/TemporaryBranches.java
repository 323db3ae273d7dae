package io.spg99.control.job;

import io.spg99.base.time.ClusterClock;
import io.spg99.catalog.database.AllowedAddressRows;
import io.spg99.catalog.database.DatabaseRow;
import io.spg99.catalog.database.DatabaseRows;
import io.spg99.catalog.secret.Secrets;
import io.spg99.catalog.sql.CatalogLimit;
import io.spg99.gateway.login.PoolMode;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.Databases;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.LocatedMoment;
import io.spg99.lifecycle.model.Profile;
import io.spg99.lifecycle.model.Retention;
import io.spg99.lifecycle.model.Tunables;
import io.spg99.lifecycle.setting.JobSetting;
import io.spg99.lifecycle.setting.OutgoingConnections;
import io.spg99.lifecycle.setting.StoredSettings;
import io.spg99.lifecycle.view.DatabaseView;
import io.spg99.settings.DatabaseSetting;
import io.spg99.settings.TemporaryName;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.actor.typed.ActorSystem;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates the branches in which jobs read an earlier moment. Such a branch has an expiry from its first moment, which
 * the job renews. So it is also deleted if the job's node dies.
 */
public final class TemporaryBranches {

    private static final Logger LOG = LoggerFactory.getLogger(TemporaryBranches.class);

    private static final Duration LIFETIME = Duration.ofMinutes(5);
    private static final Duration RENEWAL = Duration.ofSeconds(30);
    private static final Duration POLL = Duration.ofSeconds(1);

    private final ActorSystem<?> system;
    private final DatabaseRows rows;
    private final AllowedAddressRows addresses;
    private final Databases databases;
    private final Secrets secrets;

    public TemporaryBranches(
            ActorSystem<?> system,
            DatabaseRows rows,
            AllowedAddressRows addresses,
            Databases databases,
            Secrets secrets) {
        this.system = system;
        this.rows = rows;
        this.addresses = addresses;
        this.databases = databases;
        this.secrets = secrets;
    }

    /**
     * Chooses the name, and creates nothing yet.
     *
     * @param purpose a word that {@link TemporaryName} knows
     */
    public Branch plan(DatabaseRow parent, LocatedMoment moment, String purpose) {
        DatabaseSpec of = parent.spec();
        // A smaller size may lack the memory for the parent's rows, or the locks for its tables.
        Profile size = parent.view().map(DatabaseView::size).orElse(of.size());
        String id = secrets.id();
        Tunables tunables = JobSetting.turnedOff(new Tunables(LIFETIME, false, size, size, PoolMode.SESSION));
        tunables = OutgoingConnections.with(tunables, false);
        for (DatabaseSetting fixed : List.of(DatabaseSetting.LOCALE, DatabaseSetting.LC_CTYPE)) {
            tunables = StoredSettings.with(
                    tunables, fixed, fixed.valueIn(of.tunables().more()));
        }
        return new Branch(
                of.databaseId(),
                new DatabaseSpec(
                                id,
                                TemporaryName.of(moment.databaseName(), purpose, id.hashCode()),
                                of.tenantId(),
                                of.tenant(),
                                of.roleName(),
                                size,
                                secrets.id(),
                                tunables,
                                Optional.empty(),
                                Optional.empty())
                        .withFrom(new Copy(moment, false)));
    }

    /** A temporary branch, which one job's thread creates and closes. */
    public final class Branch implements AutoCloseable {

        private final String parentId;
        private final DatabaseSpec spec;
        private Optional<Cancellable> renewal = Optional.empty();

        private Branch(String parentId, DatabaseSpec spec) {
            this.parentId = parentId;
            this.spec = spec;
        }

        public String name() {
            return spec.name();
        }

        /** Blocks until the branch accepts connections, or until the job is interrupted. */
        public void create() throws InterruptedException {
            List<String> allowed = JobPool.await(addresses.of(parentId));
            DatabaseSpec expiring = spec.with(withNewExpiry());
            add(expiring, allowed);
            renewal = Optional.of(system.scheduler()
                    .scheduleWithFixedDelay(RENEWAL, RENEWAL, this::renew, system.executionContext()));
            CompletionStage<DatabaseReply> asked = databases.create(expiring);
            while (!isCreated(JobPool.await(asked.exceptionally(late -> new DatabaseReply.Unavailable("no answer"))))) {
                Thread.sleep(POLL);
                asked = databases.describe(spec.databaseId());
            }
        }

        /** An interrupt does not end this wait, so that the deletion cannot overtake the new row. */
        private void add(DatabaseSpec expiring, List<String> allowed) {
            try {
                rows.add(expiring, allowed, Optional.empty())
                        .toCompletableFuture()
                        .join();
            } catch (CompletionException e) {
                throw e.getCause() instanceof CatalogLimit limit
                        ? new CatalogLimit("this needs room for a temporary branch, but " + limit.getMessage())
                        : e;
            }
        }

        private boolean isCreated(DatabaseReply reply) {
            return switch (reply) {
                case DatabaseReply.Accepted created -> true;
                case DatabaseReply.Unavailable later -> false;
                case DatabaseReply.Described now -> !now.view().state().equals(Lifecycle.CREATING.word());
                case DatabaseReply.Conflict refused -> throw new JobFailure(refused.message());
                case DatabaseReply.NotFound gone ->
                    throw new JobFailure("the temporary branch was deleted or could not be created: try again");
            };
        }

        private Tunables withNewExpiry() {
            Instant expiry = ClusterClock.now().plus(LIFETIME).truncatedTo(ChronoUnit.SECONDS);
            return spec.tunables().with(new Retention(Duration.ZERO, Optional.of(expiry)));
        }

        private void renew() {
            logFailure("renew", databases.change(spec.databaseId(), withNewExpiry(), Optional.empty()));
        }

        private CompletionStage<Boolean> logFailure(String verb, CompletionStage<DatabaseReply> reply) {
            return reply.thenApply(answered -> true).exceptionally(failure -> {
                LOG.warn(
                        "cannot {} a temporary branch, which will expire: database={} reason={}",
                        verb,
                        spec.databaseId(),
                        failure.toString());
                return false;
            });
        }

        @Override
        public void close() {
            renewal.ifPresent(timer -> {
                timer.cancel();
                logFailure("delete", databases.purge(spec.databaseId(), true))
                        .toCompletableFuture()
                        .join();
            });
        }
    }
}
