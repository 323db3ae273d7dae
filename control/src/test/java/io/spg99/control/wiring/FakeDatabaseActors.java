package io.spg99.control.wiring;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.compute.statement.RunningStatement;
import io.spg99.control.operation.MigrationPoint;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.Databases;
import io.spg99.lifecycle.database.Histories;
import io.spg99.lifecycle.database.HistoryReply;
import io.spg99.lifecycle.database.StatementsSeen;
import io.spg99.lifecycle.model.ApiJson;
import io.spg99.lifecycle.model.BroughtBack;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.LocatedMoment;
import io.spg99.lifecycle.model.Moment;
import io.spg99.lifecycle.model.PointRequest;
import io.spg99.lifecycle.model.Profile;
import io.spg99.lifecycle.model.StoredBase;
import io.spg99.lifecycle.model.Tunables;
import io.spg99.lifecycle.view.CurrentLoad;
import io.spg99.lifecycle.view.DatabaseView;
import io.spg99.lifecycle.view.History;
import io.spg99.lifecycle.view.RestorePointView;
import io.spg99.lifecycle.view.SlotView;
import io.spg99.postgres.wal.Lsn;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;

/** Databases that change state at once; some names have a fate of their own. */
public final class FakeDatabaseActors implements Databases, Histories {

    /** A database of this name never answers. */
    public static final String SILENT = "silent";

    /** One of this name has connections. */
    public static final String BUSY = "busy";

    /** One of this name never lists its statements, but can cancel one. */
    public static final String OVERLOADED = "overloaded";

    /** The seal of a branch with this name is refused. */
    public static final String REFUSED = "refused";

    /** Every history begins here, and ends now. */
    public static final Instant EARLIEST = Instant.parse("2026-01-01T00:00:00Z");

    static final Lsn LATEST_LSN = Lsn.parse("0/5000000");

    static final RunningStatement STATEMENT = new RunningStatement(
            "7.1",
            7,
            "tnt_1",
            "psql",
            "active",
            Instant.parse("2026-12-18T12:00:00Z"),
            Optional.empty(),
            Optional.of("Lock: relation"),
            "SELECT 1",
            List.of(5),
            0,
            Optional.of(5));

    /** The answer to every request about restore points, unless it is empty. */
    public volatile List<RestorePointView> points = List.of();

    private record Known(DatabaseSpec spec, String state) {}

    private final Map<String, Known> known = new ConcurrentHashMap<>();

    private final Map<String, Instant> deletedAt = new ConcurrentHashMap<>();

    /** What each database was last restored from, by its id. */
    public final Map<String, Copy> restored = new ConcurrentHashMap<>();

    /** What each database says that it uses, by its ID. */
    public final Map<String, CurrentLoad> loads = new ConcurrentHashMap<>();

    /** The name of a database's replication slot, by its ID. */
    public final Map<String, String> slots = new ConcurrentHashMap<>();

    /** When each database's point of a migration was made, by its ID. */
    public final Map<String, Instant> migrationPoints = new ConcurrentHashMap<>();

    /** The time of each database's last commit, by its ID. */
    public final Map<String, Instant> lastCommits = new ConcurrentHashMap<>();

    /** How each trial stands, by its ID. It runs until a test changes that. */
    public final Map<String, HistoryReply> trials = new ConcurrentHashMap<>();

    /** How many of the next renames are answered with Unavailable. */
    public final AtomicInteger postponedRenames = new AtomicInteger();

    /** Whether a deletion keeps the data. */
    public volatile boolean keeps;

    private static CompletionStage<DatabaseReply> done(DatabaseReply reply) {
        return CompletableFuture.completedStage(reply);
    }

    private static DatabaseView view(Known database) {
        return DatabaseView.of(database.spec(), database.state(), Instant.parse("2026-11-22T10:00:00Z"));
    }

    private CompletionStage<DatabaseReply> to(Known database) {
        if (database.spec().name().equals(SILENT)) {
            return CompletableFuture.failedStage(new TimeoutException("no answer: " + database));
        }
        known.put(database.spec().databaseId(), database);
        return done(new DatabaseReply.Accepted(view(database), 1, Optional.empty()));
    }

    private CompletionStage<DatabaseReply> to(String databaseId, String state) {
        return Optional.ofNullable(known.get(databaseId))
                .map(database -> to(new Known(database.spec(), state)))
                .orElseGet(() -> done(new DatabaseReply.NotFound()));
    }

    @Override
    public CompletionStage<DatabaseReply> create(DatabaseSpec spec) {
        return spec.name().equals(REFUSED)
                ? done(new DatabaseReply.Conflict("the moment has left the history"))
                : to(new Known(spec, "stopped"));
    }

    public DatabaseSpec spec(String databaseId) {
        return Objects.requireNonNull(known.get(databaseId)).spec();
    }

    @Override
    public CompletionStage<HistoryReply> locate(String databaseId, Moment moment) {
        Instant now = Instant.now();
        if (moment.time()
                        .filter(time -> time.isBefore(EARLIEST) || time.isAfter(now))
                        .isPresent()
                || moment.lsn().filter(LATEST_LSN::isBefore).isPresent()) {
            return CompletableFuture.completedStage(
                    new HistoryReply.Outside(EARLIEST, "0/1000000", now, LATEST_LSN.toString()));
        }
        DatabaseSpec spec = spec(databaseId);
        Optional<Instant> point =
                moment.point().filter(MigrationPoint.NAME::equals).map(name -> migrationPoints.get(databaseId));
        if (moment.point().isPresent() && point.isEmpty()) {
            return CompletableFuture.completedStage(new HistoryReply.NoSuchPoint());
        }
        return CompletableFuture.completedStage(new HistoryReply.Located(
                new LocatedMoment(
                        databaseId,
                        spec.name(),
                        new StoredBase(
                                spec.timelineId(),
                                spec.build()
                                        .map(build -> "pg" + build + "-of-" + build)
                                        .orElse("image"),
                                1,
                                1 << 24,
                                Lsn.parse("0/1000000"),
                                new byte[] {1}),
                        moment.lsn().orElse(LATEST_LSN),
                        moment.time(),
                        moment.lsn().isPresent()
                                ? Optional.empty()
                                : Optional.of(point.or(moment::time).orElse(now)),
                        point.map(made -> LATEST_LSN)),
                false));
    }

    @Override
    public CompletionStage<HistoryReply> points(String databaseId, PointRequest request) {
        return points.isEmpty() && request instanceof PointRequest.Create
                ? CompletableFuture.completedStage(new HistoryReply.Conflict("this platform keeps no restore points"))
                : CompletableFuture.completedStage(new HistoryReply.Points(points));
    }

    /** Lists {@code limit} commits, each at {@code before}. */
    @Override
    public CompletionStage<HistoryReply> show(String databaseId, Optional<Lsn> before, int limit) {
        History.Change drop = new History.Change("drop", "table", "public.sale", Optional.empty());
        History.Commit commit =
                new History.Commit(EARLIEST, before.orElse(LATEST_LSN).toString(), "tnt_1", List.of(drop), 0, false);
        History.Restore restore = new History.Restore(
                "restore",
                EARLIEST,
                "app",
                Optional.empty(),
                "0/2000000",
                Optional.empty(),
                List.of(),
                Optional.of(new BroughtBack(List.of("leaver"), List.of(), List.of(), List.of(), 0)));
        return CompletableFuture.completedStage(new HistoryReply.Shown(new History(
                EARLIEST,
                "0/1000000",
                Instant.now(),
                LATEST_LSN.toString(),
                Optional.ofNullable(lastCommits.get(databaseId)),
                "1d",
                List.of(restore),
                Collections.nCopies(limit, commit),
                true)));
    }

    @Override
    public CompletionStage<DatabaseReply> restore(String databaseId, Copy from, List<String> extensions) {
        restored.put(databaseId, from);
        return to(databaseId, "stopped");
    }

    @Override
    public CompletionStage<HistoryReply> trial(String databaseId, String trialId, Optional<String> build) {
        build.ifPresent(begins -> trials.putIfAbsent(trialId, new HistoryReply.Tried(false, List.of())));
        return CompletableFuture.completedStage(trials.getOrDefault(trialId, new HistoryReply.Conflict("it is lost")));
    }

    @Override
    public CompletionStage<DatabaseReply> describe(String databaseId) {
        return Optional.ofNullable(known.get(databaseId))
                .map(database -> done(new DatabaseReply.Described(
                        withSlot(view(database)),
                        Optional.empty(),
                        Optional.empty(),
                        List.of(),
                        Optional.ofNullable(loads.get(databaseId)))))
                .orElseGet(() -> done(new DatabaseReply.NotFound()));
    }

    private DatabaseView withSlot(DatabaseView view) {
        if (!slots.containsKey(view.id())) {
            return view;
        }
        ObjectNode json = ApiJson.MAPPER.valueToTree(view);
        json.putArray("slots")
                .addPOJO(new SlotView(
                        Objects.requireNonNull(slots.get(view.id())),
                        "pgoutput",
                        false,
                        "0/1",
                        "0/1",
                        0,
                        0,
                        Optional.empty()));
        return ApiJson.MAPPER.convertValue(json, DatabaseView.class);
    }

    /** One statement runs where somebody is connected. */
    @Override
    public CompletionStage<StatementsSeen> look(String databaseId, Optional<String> cancel) {
        String name = Optional.ofNullable(known.get(databaseId))
                .map(database -> database.spec().name())
                .orElse("");
        if (name.equals(OVERLOADED) && cancel.isEmpty()) {
            return new CompletableFuture<>();
        }
        boolean busy = name.equals(BUSY) || name.equals(OVERLOADED);
        return CompletableFuture.completedStage(new StatementsSeen(
                busy,
                busy ? List.of(STATEMENT) : List.of(),
                0,
                busy && cancel.equals(Optional.of(STATEMENT.id())),
                Optional.empty()));
    }

    @Override
    public CompletionStage<DatabaseReply> start(String databaseId) {
        return to(databaseId, "booting");
    }

    @Override
    public CompletionStage<DatabaseReply> stop(String databaseId) {
        return to(databaseId, "stopping");
    }

    @Override
    public CompletionStage<DatabaseReply> restart(String databaseId, int generation) {
        return to(databaseId, "booting");
    }

    @Override
    public CompletionStage<DatabaseReply> change(
            String databaseId, Tunables tunables, Optional<Profile> size, Optional<Tunables> seen) {
        Known database = known.get(databaseId);
        return database == null
                ? done(new DatabaseReply.NotFound())
                : to(new Known(
                        database.spec()
                                .with(tunables)
                                .withSize(size.orElse(database.spec().size())),
                        database.state()));
    }

    @Override
    public CompletionStage<DatabaseReply> rename(String databaseId, String from, String to) {
        return postponedRenames.getAndUpdate(left -> Math.max(0, left - 1)) > 0
                ? done(new DatabaseReply.Unavailable("the database is changing its writer"))
                : to(new Known(spec(databaseId).withName(to), "stopped"));
    }

    @Override
    public CompletionStage<DatabaseReply> scale(String databaseId, Profile profile) {
        Known database = known.get(databaseId);
        return database == null
                ? done(new DatabaseReply.NotFound())
                : change(databaseId, database.spec().tunables(), Optional.of(profile));
    }

    @Override
    public CompletionStage<DatabaseReply> delete(String databaseId, boolean force) {
        Known database = known.get(databaseId);
        if (database != null && database.spec().name().equals(BUSY) && !force) {
            return done(new DatabaseReply.Conflict("the database has 1 active connections: use force=true"));
        }
        return keeps ? hide(databaseId) : purge(databaseId, force);
    }

    private CompletionStage<DatabaseReply> hide(String databaseId) {
        Known hidden = new Known(spec(databaseId), "deleting");
        known.put(databaseId, hidden);
        Instant now = Instant.now();
        ObjectNode json = ApiJson.MAPPER.valueToTree(view(hidden));
        deletedAt.put(databaseId, now);
        json.put("deleted_at", now.toString())
                .put("purge_at", now.plusSeconds(3600).toString());
        return done(
                new DatabaseReply.Accepted(ApiJson.MAPPER.convertValue(json, DatabaseView.class), 1, Optional.empty()));
    }

    @Override
    public CompletionStage<DatabaseReply> purge(String databaseId, boolean force) {
        return to(databaseId, "deleting").thenApply(reply -> {
            if (!(reply instanceof DatabaseReply.Accepted accepted && deletedAt.containsKey(databaseId))) {
                return reply;
            }
            ObjectNode json = ApiJson.MAPPER.valueToTree(accepted.view());
            json.put("deleted_at", String.valueOf(deletedAt.get(databaseId)));
            return new DatabaseReply.Accepted(
                    ApiJson.MAPPER.convertValue(json, DatabaseView.class), 1, Optional.empty());
        });
    }

    @Override
    public CompletionStage<DatabaseReply> undelete(DatabaseSpec spec, Instant deletion) {
        deletedAt.remove(spec.databaseId());
        return to(new Known(spec, "stopped"));
    }
}
