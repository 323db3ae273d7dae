package io.spg99.control.operation;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.catalog.database.DatabaseRow;
import io.spg99.catalog.database.DatabaseRows;
import io.spg99.catalog.database.JobRows;
import io.spg99.catalog.database.KeyBranches;
import io.spg99.catalog.database.SiblingRows;
import io.spg99.catalog.database.SiblingRows.Attributes;
import io.spg99.catalog.database.SiblingRows.Entry;
import io.spg99.catalog.role.NewRoles;
import io.spg99.catalog.sql.CatalogConflict;
import io.spg99.catalog.tenant.Tenant;
import io.spg99.control.operation.NewDatabase.Created;
import io.spg99.control.rule.BranchSources;
import io.spg99.control.rule.Caller;
import io.spg99.control.rule.Refused;
import io.spg99.control.rule.SessionRules;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.Databases;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.Limits;
import io.spg99.lifecycle.setting.LimitKind;
import io.spg99.lifecycle.setting.OutgoingConnections;
import io.spg99.lifecycle.setting.StoredSettings;
import io.spg99.settings.DatabaseSetting;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Creates one database for {@code CREATE DATABASE}, or for the first login to a maintenance database. */
final class CreateBySql {

    /** A copy first replays its template's newest WAL. The session's own wait ends a little later. */
    private static final Duration CREATION_LIMIT = Duration.ofMinutes(9);

    /** Has a row if the tenant has created anything in the database, or has changed who may use its first schema. */
    private static final String CONTENTS = """
        SELECT FROM pg_shdepend JOIN pg_database ON dbid = pg_database.oid WHERE datname = current_database()
        UNION ALL SELECT FROM pg_extension WHERE extname NOT IN ('plpgsql', 'spg99')
        UNION ALL SELECT WHERE NOT EXISTS (
            SELECT FROM pg_namespace n JOIN pg_init_privs ON objoid = n.oid WHERE nspname = 'public' AND nspacl = initprivs)""";

    /** What the catalog notes as the creator of a maintenance database. */
    static final Optional<String> BY_LOGIN = Optional.of("login");

    /** What the new database gets. */
    private record Wanted(
            NewDatabase request,
            List<String> addresses,
            Attributes attributes,
            Optional<Entry> template,
            Optional<String> owner) {

        String name() {
            return request.target().database();
        }
    }

    private final Databases databases;
    private final DatabaseReplies replies;
    private final OperationWaits waits;
    private final DatabaseRows rows;
    private final SiblingRows siblings;
    private final KeyBranches keyBranches;
    private final JobRows jobs;
    private final BranchSources sources;
    private final DatabasePlanner planner;
    private final BuildRules builds;
    private final RoleSharing sharing;
    private final OwnerStatements statements;
    private final Supplier<Limits> defaultLimits;
    private final Caller caller;
    private final Tenant tenant;

    CreateBySql(
            Databases databases,
            DatabaseReplies replies,
            OperationWaits waits,
            DatabaseRows rows,
            SiblingRows siblings,
            KeyBranches keyBranches,
            JobRows jobs,
            BranchSources sources,
            DatabasePlanner planner,
            BuildRules builds,
            RoleSharing sharing,
            OwnerStatements statements,
            Supplier<Limits> defaultLimits,
            Caller caller,
            Tenant tenant) {
        this.databases = databases;
        this.replies = replies;
        this.waits = waits;
        this.rows = rows;
        this.siblings = siblings;
        this.keyBranches = keyBranches;
        this.jobs = jobs;
        this.sources = sources;
        this.planner = planner;
        this.builds = builds;
        this.sharing = sharing;
        this.statements = statements;
        this.defaultLimits = defaultLimits;
        this.caller = caller;
        this.tenant = tenant;
    }

    CompletionStage<Created> create(NewDatabase request, NewDatabase.Template options) {
        CompletionStage<Wanted> wanted = switch (caller) {
            case Caller.Session session ->
                template(options.name().orElse(DatabaseNames.DEFAULT_TEMPLATE))
                        .thenCompose(template -> options.name().isPresent()
                                ? completedStage(template)
                                : unlessOnlyItsDefaults(request, template))
                        .thenCompose(template -> sharing.requireMayCopy(session, template)
                                .thenCompose(allowed -> sharing.limitsOf(session))
                                .thenApply(limits -> ofSession(session, request, options, template, limits)));
            case Caller.FirstLogin login -> completedStage(ofLogin(login.widest(), request));
            case Caller.Key holder ->
                throw new IllegalArgumentException("an API key asks for a branch, and not for a template");
        };
        return wanted.thenCompose(this::unlessItExists).thenCompose(planner::withStoppedJobs);
    }

    /** Returns empty for an empty database. A maintenance database is empty until its first login. */
    private CompletionStage<Optional<Entry>> template(String name) {
        return named(name).thenCompose(found -> {
            Optional<Entry> template = found.filter(entry -> !SessionRules.isBeingDeleted(entry.row()));
            if (template.isEmpty() && !DatabaseNames.isStandard(name)) {
                throw Refused.notFound("template database \"" + name + "\" does not exist");
            }
            if (template.isEmpty() || !DatabaseNames.isStandard(name)) {
                return completedStage(template);
            }
            // Earlier releases let a branch key take such a name, and its holder may have put a role into that branch.
            return keyBranches
                    .find(template.get().spec().databaseId())
                    .thenApply(ofKey -> template.filter(entry -> ofKey.isEmpty()));
        });
    }

    /**
     * A tool's login may have created template1 long ago. While template1 is empty, it must not override a locale or a
     * version.
     */
    private CompletionStage<Optional<Entry>> unlessOnlyItsDefaults(NewDatabase request, Optional<Entry> template) {
        if (template.isEmpty()) {
            return completedStage(template);
        }
        return planner.withDefaultLocale(caller, tenant, request)
                .thenCompose(settings -> SessionRules.hasLocaleOf(template.get(), settings)
                                && template.get().view().postgresVersion()
                                        == builds.defaultFor(caller).number()
                        ? completedStage(template)
                        : statements
                                .run(tenant, template.get().spec(), session -> session.hasRows(CONTENTS))
                                .thenApply(hasContents -> template.filter(entry -> hasContents)));
    }

    private static Wanted ofSession(
            Caller.Session session,
            NewDatabase request,
            NewDatabase.Template options,
            Optional<Entry> template,
            Limits ofRole) {
        Entry own = session.database();
        template.ifPresent(source -> {
            SessionRules.requireReachable(own, source, "copy");
            SessionRules.requireLocaleOf(source, request.settings());
        });
        Map<DatabaseSetting, String> settings = lowerLimits(
                lower(own.view().limits(), ofRole),
                template.map(source -> source.view().limits()).orElse(Limits.NONE));
        settings.put(DatabaseSetting.SQL_MANAGED, "true");
        request.settings().forEach(settings::putIfAbsent);
        return new Wanted(
                with(request, settings),
                own.addresses(),
                new Attributes(Optional.of(session.requestId()), options.isTemplate(), options.allowsConnections()),
                template,
                options.owner()
                        .or(() -> Optional.of(session.role()))
                        .filter(role -> !role.equals(own.spec().roleName())));
    }

    /**
     * The database allows what any of the tenant's databases allows, so the client gains nothing that it did not have.
     */
    private Wanted ofLogin(SiblingRows.Widest widest, NewDatabase request) {
        boolean isTemplate = request.target().database().equals(DatabaseNames.DEFAULT_TEMPLATE);
        // Several clients may log in at once, and each of them completes the same creation.
        Attributes attributes = new Attributes(BY_LOGIN, isTemplate, true);
        return new Wanted(
                with(request, lowerLimits(widest.limits(), defaultLimits.get())),
                widest.addresses(),
                attributes,
                Optional.empty(),
                Optional.empty());
    }

    private static NewDatabase with(NewDatabase request, Map<DatabaseSetting, String> settings) {
        return new NewDatabase(request.target(), settings, Optional.empty(), request.contents(), false);
    }

    private static Map<DatabaseSetting, String> lowerLimits(Limits one, Limits other) {
        Limits lower = lower(one, other);
        Map<DatabaseSetting, String> settings = new EnumMap<>(DatabaseSetting.class);
        settings.put(DatabaseSetting.MAX_STORAGE_BYTES, LimitKind.STORAGE.format(lower));
        settings.put(DatabaseSetting.MAX_WAL_RATE, LimitKind.WAL_RATE.format(lower));
        return settings;
    }

    private static Limits lower(Limits one, Limits other) {
        return new Limits(lower(LimitKind.STORAGE, one, other), lower(LimitKind.WAL_RATE, one, other));
    }

    private static Optional<Long> lower(LimitKind kind, Limits one, Limits other) {
        return Stream.of(one, other).flatMap(limits -> kind.of(limits).stream()).min(Long::compare);
    }

    private CompletionStage<Optional<Entry>> named(String name) {
        return siblings.named(tenant.id(), name);
    }

    private CompletionStage<Created> unlessItExists(Wanted wanted) {
        return named(wanted.name()).thenCompose(found -> {
            if (found.isEmpty()) {
                return add(wanted);
            }
            return SessionRules.isBeingDeleted(found.get().row())
                    ? waits.awaitDeleted(found.get().spec()).thenCompose(done -> add(wanted))
                    : completeIfOwn(wanted, found.get());
        });
    }

    private CompletionStage<Created> add(Wanted wanted) {
        Optional<DatabaseRow> template = wanted.template().map(Entry::row);
        CompletionStage<DatabasePlanner.Planned> plan = template.isPresent()
                ? asOriginal(template.get(), wanted.request())
                        .thenCompose(request -> planner.plan(caller, tenant, request, template))
                : planner.planEmpty(caller, tenant, wanted.request());
        // The roles are shared before the template is copied, which may be the database that has them.
        return plan.thenCompose(planned -> sharing.ofNew(caller, wanted.owner(), wanted.template())
                .thenCompose(roles -> withTemplate(
                                roles.fromBranch() ? planned.spec() : sharingRoles(planned.spec()), template)
                        .thenApply(OutgoingConnections::withoutUnchosenValue)
                        .thenCompose(spec -> store(wanted, spec, roles))));
    }

    /**
     * A plain CREATE DATABASE copies template1, and users do not expect the result to be a copy without jobs and
     * outgoing connections.
     */
    private CompletionStage<NewDatabase> asOriginal(DatabaseRow template, NewDatabase request) {
        if (!DatabaseNames.isStandard(template.spec().name())) {
            return completedStage(request);
        }
        return jobs.mayHaveJobs(template.id()).thenApply(may -> {
            Map<DatabaseSetting, String> settings = new EnumMap<>(DatabaseSetting.class);
            settings.putAll(request.settings());
            settings.put(DatabaseSetting.JOBS, String.valueOf(!may));
            // An application can live in postgres, so a copy of that is isolated like any other.
            if (template.spec().name().equals(DatabaseNames.DEFAULT_TEMPLATE)) {
                settings.put(
                        DatabaseSetting.OUTGOING_CONNECTIONS,
                        String.valueOf(OutgoingConnections.areAllowed(template.shown())));
            }
            return with(request, settings);
        });
    }

    private static DatabaseSpec sharingRoles(DatabaseSpec spec) {
        return spec.with(StoredSettings.with(spec.tunables(), DatabaseSetting.SHARED_ROLES, "true"));
    }

    private CompletionStage<DatabaseSpec> withTemplate(DatabaseSpec spec, Optional<DatabaseRow> template) {
        return template.map(row -> MigrationPoint.awaitEnd(sources, waits.requestTimeout(), row)
                        .thenApply(Copy::ofTemplate)
                        .thenApply(spec::withFrom))
                .orElseGet(() -> completedStage(spec));
    }

    private CompletionStage<Created> store(Wanted wanted, DatabaseSpec spec, NewRoles roles) {
        return rows.addForSql(spec, wanted.addresses(), wanted.attributes(), roles)
                .handle((shared, failure) -> failure == null
                        ? complete(spec).thenCombine(sharing.announce(caller, shared), (created, announced) -> created)
                        : afterFailedAdd(wanted, failure))
                .thenCompose(stage -> stage);
    }

    /** Another request may have taken the name meanwhile. */
    private CompletionStage<Created> afterFailedAdd(Wanted wanted, Throwable failure) {
        if (!(Refused.cause(failure) instanceof CatalogConflict)) {
            return CompletableFuture.failedStage(failure);
        }
        return named(wanted.name())
                .thenCompose(found -> found.isPresent()
                        ? completeIfOwn(wanted, found.get())
                        : CompletableFuture.failedStage(failure));
    }

    private CompletionStage<Created> completeIfOwn(Wanted wanted, Entry existing) {
        if (!existing.attributes().createdBy().equals(wanted.attributes().createdBy())) {
            throw Refused.nameTaken(wanted.name());
        }
        return complete(existing.spec());
    }

    private CompletionStage<Created> complete(DatabaseSpec spec) {
        CompletionStage<?> visible = waits.seenByAllGateways();
        DatabaseReply late = new DatabaseReply.Unavailable("database \"" + spec.name() + "\" is still being created");
        return OperationWaits.POLLS
                .poll(
                        () -> DatabaseReplies.orIfLate(databases.create(spec), late),
                        reply -> !(reply instanceof DatabaseReply.Unavailable),
                        CREATION_LIMIT)
                .thenCompose(replies::applied)
                .thenCombine(visible, (applied, seen) -> new Created(spec, applied, true));
    }
}
