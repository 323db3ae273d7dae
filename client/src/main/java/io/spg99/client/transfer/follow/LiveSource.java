package io.spg99.client.transfer.follow;

import io.spg99.client.io.Progress;
import io.spg99.client.postgres.AtExit;
import io.spg99.client.postgres.ClientPrograms;
import io.spg99.client.postgres.Endpoint;
import io.spg99.client.postgres.TransferFailure;
import io.spg99.client.transfer.Import;
import io.spg99.client.transfer.ImportFinding;
import io.spg99.client.transfer.ImportOptions;
import io.spg99.client.transfer.ImportPlatform;
import io.spg99.client.transfer.RowCounts;
import io.spg99.client.transfer.TargetFacts;
import io.spg99.client.transfer.TransferSource;
import io.spg99.client.transfer.TransferTarget;
import io.spg99.client.transfer.server.ServerSource;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** A server that is copied and then followed. */
public final class LiveSource implements TransferSource {

    /**
     * This suffix ends the description of such a source, so that a later command knows that the import may have changed
     * it.
     */
    public static final String SUFFIX = " (--follow)";

    private final ServerSource server;
    private final Endpoint endpoint;
    private final ImportOptions options;
    private final List<ImportFinding> findings;
    private boolean copying;

    /** @param refusal why the new database may not connect to the server */
    public LiveSource(ServerSource server, ImportOptions options, Optional<String> refusal) {
        this.server = server;
        this.endpoint = server.endpoint();
        this.options = options;
        this.findings = FollowCheck.run(endpoint, options, refusal);
    }

    @Override
    public String description() {
        return server.description() + SUFFIX;
    }

    @Override
    public List<ImportFinding> check(TargetFacts facts) {
        return Stream.concat(server.check(facts, true).stream(), findings.stream())
                .toList();
    }

    @Override
    public Optional<Integer> version() {
        return server.version();
    }

    @Override
    public Optional<String> locale() {
        return server.locale();
    }

    @Override
    public Optional<RowCounts> copyInto(TransferTarget target, Progress progress) {
        return server.copyInto(target, progress);
    }

    /**
     * Creates the database, copies the source into it, and returns when it follows. A failure cleans the source, and
     * one before the copy also deletes the empty database.
     */
    public Import.Result begin(ImportPlatform platform, Progress progress) {
        Import.requirePossible(this, platform, progress);
        Optional<SourceObjects> replaced = platform.find().map(database -> SourceObjects.of(database.id()));
        try (TransferTarget target = TransferTarget.create(platform, description(), locale(), version(), progress)) {
            SourceObjects objects = SourceObjects.of(target.id());
            try {
                replaced.flatMap(earlier -> earlier.remove(endpoint)).ifPresent(progress::say);
                probe(target, objects);
                return copyOrClean(target, objects, progress);
            } catch (RuntimeException e) {
                target.fail(String.valueOf(e.getMessage()));
                if (!copying && tryToDelete(platform)) {
                    throw e;
                }
                progress.say(("The import has failed, so %1$s stays closed to applications. Run the command again to"
                                + " start over, or remove the database with 'spg99 db delete %1$s'.")
                        .formatted(target.name()));
                throw e;
            }
        }
    }

    private static boolean tryToDelete(ImportPlatform platform) {
        try {
            platform.delete();
            return true;
        } catch (RuntimeException _) {
            // The key may lack can_delete. The import's own failure is the one to report.
            return false;
        }
    }

    private void probe(TransferTarget target, SourceObjects objects) {
        try (Subscription subscription = new Subscription(target.endpoint(), objects)) {
            subscription.probe(endpoint);
        } catch (SQLException e) {
            throw TransferFailure.of("cannot use " + target.name(), e);
        }
    }

    private Import.Result copyOrClean(TransferTarget target, SourceObjects objects, Progress progress) {
        Runnable clean = () -> {
            if (!target.status().equals(TransferTarget.FOLLOWING)) {
                progress.say(objects.remove(endpoint).orElse("The import has left nothing at " + endpoint + "."));
            }
        };
        AtExit interrupted = new AtExit(clean);
        try {
            return copyAndSubscribe(target, objects, progress);
        } catch (SQLException e) {
            throw TransferFailure.of("cannot follow " + endpoint, e);
        } finally {
            server.close();
            clean.run();
            interrupted.close();
        }
    }

    /** The publication must be older than the slot, because the slot sees the catalogs as they were at each change. */
    private Import.Result copyAndSubscribe(TransferTarget target, SourceObjects objects, Progress progress)
            throws SQLException {
        ClientPrograms programs = server.programs();
        SourceSchema schema = SourceSchema.of(programs, endpoint, options);
        SourceBaseline baseline;
        SourceKind kind;
        try (Connection source = endpoint.connect()) {
            kind = SourceKind.of(source);
            List<String> tables = FollowCheck.relations(source, options, FollowCheck.PUBLISHED);
            progress.step("Creating the publication").during(() -> objects.publish(source, tables));
            baseline = new SourceBaseline(
                    programs.major(), server.rolesAndSettings().hashes(), SourceBaseline.storageOf(source, objects));
        }
        try (StartingPoint start = new StartingPoint(endpoint, objects, kind)) {
            progress.step("Waiting for the source's open transactions")
                    .during(() -> server.useSnapshot(start.create()));
            server.prepare(progress);
            start.releaseSnapshot();
            copying = true;
            Import.Result result = Import.copy(this, target, options, progress);
            try (Connection source = endpoint.connect();
                    Subscription subscription = new Subscription(target.endpoint(), objects)) {
                List<String> changes = schema.changes(SourceSchema.of(programs, endpoint, options));
                if (!changes.isEmpty()) {
                    throw new TransferFailure(
                            "the schema at the source has changed during the copy: " + ImportFinding.some(changes));
                }
                start.keep(source);
                subscription.create(endpoint, options.excludedSchemas(), schema, baseline);
                markFollowing(target, subscription);
            }
            return result;
        }
    }

    /** An enabled subscription would keep the database of a failed import awake. */
    private static void markFollowing(TransferTarget target, Subscription subscription) throws SQLException {
        try {
            target.following();
        } catch (RuntimeException e) {
            subscription.disable();
            throw e;
        }
    }

    @Override
    public void close() {
        server.close();
    }
}
