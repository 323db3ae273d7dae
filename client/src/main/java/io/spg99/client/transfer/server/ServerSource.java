package io.spg99.client.transfer.server;

import io.spg99.base.text.Quoting;
import io.spg99.client.io.Progress;
import io.spg99.client.postgres.BackgroundWork;
import io.spg99.client.postgres.ClientPrograms;
import io.spg99.client.postgres.Endpoint;
import io.spg99.client.postgres.MajorVersions;
import io.spg99.client.postgres.SmallQueries;
import io.spg99.client.postgres.TransferFailure;
import io.spg99.client.postgres.WorkDirectory;
import io.spg99.client.transfer.Checksum;
import io.spg99.client.transfer.CommonFindings;
import io.spg99.client.transfer.ImportFinding;
import io.spg99.client.transfer.ImportOptions;
import io.spg99.client.transfer.LimitedViews;
import io.spg99.client.transfer.Restore;
import io.spg99.client.transfer.Roles;
import io.spg99.client.transfer.RowCounts;
import io.spg99.client.transfer.SourceCheck;
import io.spg99.client.transfer.SourceJobs;
import io.spg99.client.transfer.Table;
import io.spg99.client.transfer.TargetFacts;
import io.spg99.client.transfer.TransferSource;
import io.spg99.client.transfer.TransferTarget;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A database on a running PostgreSQL server. The import only reads it. */
public final class ServerSource implements TransferSource {

    private static final int TRANSACTION_POOLER_OF_SUPABASE = 6543;

    private final Endpoint endpoint;
    private final ImportOptions options;
    private final Map<String, String> environment;
    private final int major;
    private final RolesAndSettings outsideDump;
    private final Roles roles;
    private final List<Table> tables;
    private final List<String> unloggedParents;
    private final SourceCheck check;
    private final Optional<SourceJobs> jobs;
    private final CentralJobs centralJobs;
    private final boolean hasColumnVersions;
    private final List<ImportFinding> findings = new ArrayList<>();
    private @Nullable ClientPrograms programs;
    private Optional<String> foreignSnapshot = Optional.empty();
    private @Nullable Reading reading;
    private LimitedViews limitedViews = LimitedViews.NONE;

    /** The dump and the checksums, which run at the same time and see the same snapshot. */
    private record Reading(
            Connection snapshot,
            WorkDirectory directory,
            BackgroundWork<Path> archive,
            BackgroundWork<RowCounts> counts) {}

    /** Reads the source's catalogs. */
    public ServerSource(Endpoint endpoint, ImportOptions options, Map<String, String> environment) {
        this.endpoint = endpoint;
        this.options = options;
        this.environment = environment;
        try (Connection connection = endpoint.connect()) {
            major = connection.getMetaData().getDatabaseMajorVersion();
            if (major < MajorVersions.OLDEST_SOURCE || major > MajorVersions.NEWEST_SOURCE) {
                throw new TransferFailure("%s runs PostgreSQL %d, and an import reads versions %d to %d"
                        .formatted(endpoint, major, MajorVersions.OLDEST_SOURCE, MajorVersions.NEWEST_SOURCE));
            }
            unloggedParents = SourceCheck.relations(connection, options, "c.relkind = 'p' AND c.relpersistence = 'u'");
            try {
                programs = programs();
            } catch (TransferFailure e) {
                findings.add(new ImportFinding(
                        ImportFinding.Severity.BLOCKER,
                        "program",
                        "The source cannot be dumped: " + e.getMessage() + ".",
                        ""));
            }
            outsideDump = new RolesAndSettings(connection, endpoint, Optional.ofNullable(programs), options);
            roles = outsideDump.roles();
            tables = Table.all(connection, options);
            check = new SourceCheck(connection, options, roles);
            jobs = SourceJobs.of(connection, options);
            if (jobs.isPresent()) {
                findings.addAll(jobs.get().findings());
                findings.addAll(SourceJobs.aboutSchedules(connection));
            }
            centralJobs = CentralJobs.of(connection, endpoint, options);
            findings.addAll(centralJobs.findings());
            hasColumnVersions = SmallQueries.number(connection, DumpedColumnVersions.ARE_STORED) > 0;
            findings.addAll(roles.findings());
            findings.addAll(outsideDump.settings().refused(connection));
        } catch (SQLException e) {
            throw TransferFailure.of("cannot read the catalogs of " + endpoint, e);
        }
        if (endpoint.host().contains("-pooler.") || endpoint.port() == TRANSACTION_POOLER_OF_SUPABASE) {
            findings.add(new ImportFinding(
                    ImportFinding.Severity.WARNING,
                    "access",
                    "The address looks like that of a transaction pooler, through which pg_dump is not reliable.",
                    "Use the direct connection string."));
        }
    }

    public ClientPrograms programs() {
        return programs != null
                ? programs
                : ClientPrograms.find(
                        environment,
                        options.excludedExtensions().isEmpty()
                                ? major
                                : Math.max(major, MajorVersions.EXCLUDES_EXTENSIONS),
                        unloggedParents.isEmpty() ? MajorVersions.BUNDLED : MajorVersions.REFUSES_UNLOGGED_PARENTS);
    }

    public Endpoint endpoint() {
        return endpoint;
    }

    public RolesAndSettings rolesAndSettings() {
        return outsideDump;
    }

    /** Returns the size of the tables and their indexes. */
    public long bytes() {
        return tables.stream()
                .mapToLong(table -> table.bytes() + table.indexBytes())
                .sum();
    }

    /** Makes the dump read this exported snapshot, which only has to stay valid until {@link #prepare} returns. */
    public void useSnapshot(String name) {
        foreignSnapshot = Optional.of(name);
    }

    @Override
    public String description() {
        return endpoint.toString();
    }

    @Override
    public List<ImportFinding> check(TargetFacts facts) {
        return check(facts, false);
    }

    /** @param followed whether a subscription will follow the source */
    public List<ImportFinding> check(TargetFacts facts, boolean followed) {
        List<ImportFinding> all = new ArrayList<>(check.findings(facts));
        all.addAll(outsideDump.money().findings(check.moneyColumns(), facts, followed));
        all.addAll(outsideDump.settings().findings(roles, facts));
        all.addAll(findings);
        int refusing = MajorVersions.REFUSES_UNLOGGED_PARENTS;
        if (facts.major() >= refusing && programs != null && programs.major() < refusing) {
            all.addAll(ImportFinding.about(
                    unloggedParents,
                    ImportFinding.Severity.BLOCKER,
                    "program",
                    "The import needs pg_dump %d for these unlogged partitioned tables".formatted(refusing),
                    "'%s' on this machine installs it.".formatted(MajorVersions.addCommand(refusing))));
        }
        return options.judge(all);
    }

    @Override
    public Optional<Integer> version() {
        return Optional.of(major);
    }

    @Override
    public Optional<String> locale() {
        return CommonFindings.locale(check.locale());
    }

    @Override
    public void prepare(Progress progress) {
        Dump dump = new Dump(programs(), outsideDump.money().forDump(endpoint), options, tables);
        Connection connection = endpoint.connect();
        try {
            connection.setAutoCommit(false);
            SmallQueries.execute(connection, "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ, READ ONLY");
            if (foreignSnapshot.isPresent()) {
                SmallQueries.execute(connection, "SET TRANSACTION SNAPSHOT " + Quoting.literal(foreignSnapshot.get()));
            }
            String snapshot = SmallQueries.text(connection, "SELECT pg_export_snapshot()");
            Checksum method = options.checksums() ? Checksum.forSource(connection) : Checksum.NONE;
            WorkDirectory directory = WorkDirectory.create(environment);
            reading = new Reading(
                    connection,
                    directory,
                    new BackgroundWork<>("cannot dump " + endpoint, () -> {
                        Path archive = dump.run(snapshot, directory.path(), progress);
                        if (hasColumnVersions) {
                            DumpedColumnVersions.remove(archive.resolve("toc.dat"));
                        }
                        return archive;
                    }),
                    new BackgroundWork<>(
                            "cannot read the rows of " + endpoint,
                            () -> RowCounts.of(connection, Table.all(connection, options), method)));
        } catch (SQLException e) {
            SmallQueries.abort(connection);
            throw TransferFailure.of("cannot take a snapshot of " + endpoint, e);
        }
    }

    @Override
    public Optional<RowCounts> copyInto(TransferTarget target, Progress progress) {
        Reading begun = reading;
        if (begun == null) {
            throw new IllegalStateException("the source is not prepared");
        }
        outsideDump.settings().applyBeforeLoad(target, roles);
        jobs.ifPresent(found -> found.beforeLoad(target));
        Path archive;
        try {
            archive = begun.archive().join();
        } catch (TransferFailure e) {
            // A failed query ends the snapshot, and is then the cause.
            begun.counts().joinIfDone();
            throw e;
        }
        RowCounts counts = begun.counts().join();
        try {
            limitedViews = LimitedViews.of(begun.snapshot(), options);
        } catch (SQLException e) {
            throw TransferFailure.of("cannot read the materialized views of " + endpoint, e);
        }
        // An open snapshot holds back VACUUM at the source, and its locks hold back DDL.
        try {
            begun.snapshot().close();
        } catch (SQLException e) {
            SmallQueries.abort(begun.snapshot());
        }
        new Restore(programs(), archive, options, outsideDump.money()).run(target, roles, bytes(), progress);
        close();
        jobs.ifPresent(found -> found.afterLoad(target, roles, progress));
        centralJobs.load(target, roles, progress);
        outsideDump.properties().apply(target, roles);
        outsideDump.settings().apply(target, roles, progress);
        return Optional.of(counts);
    }

    @Override
    public void finish(TransferTarget target) {
        roles.ownerInheritance().apply(target);
        limitedViews.hideRows(target, this::programs);
    }

    /** Ends the dump, and removes its files. */
    @Override
    public void close() {
        Reading begun = reading;
        reading = null;
        if (begun != null) {
            SmallQueries.abort(begun.snapshot());
            begun.archive().close();
            begun.counts().close();
            begun.directory().close();
        }
    }
}
