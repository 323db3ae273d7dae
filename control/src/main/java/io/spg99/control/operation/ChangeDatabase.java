package io.spg99.control.operation;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.catalog.access.Permission;
import io.spg99.catalog.database.AllowedAddressRows;
import io.spg99.catalog.database.ImportRows;
import io.spg99.catalog.database.JobRows;
import io.spg99.catalog.database.SiblingRows;
import io.spg99.catalog.database.UnfinishedImport;
import io.spg99.catalog.usage.UsageRows;
import io.spg99.control.rule.BranchKeyRules;
import io.spg99.control.rule.Caller;
import io.spg99.control.rule.CallerRights;
import io.spg99.control.rule.DatabaseTargets;
import io.spg99.control.rule.DatabaseUse;
import io.spg99.control.rule.FoundDatabase;
import io.spg99.control.rule.Refused;
import io.spg99.control.rule.SizeRules;
import io.spg99.lifecycle.database.Database;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.Databases;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.model.Profile;
import io.spg99.lifecycle.model.Tunables;
import io.spg99.lifecycle.setting.JobSetting;
import io.spg99.lifecycle.setting.StoredSettings;
import io.spg99.lifecycle.view.DatabaseView;
import io.spg99.lifecycle.view.Operation;
import io.spg99.settings.DatabaseSetting;
import io.spg99.settings.Labels;
import io.spg99.settings.ValueType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Changes the settings, the size, the state or the flags of a database. */
final class ChangeDatabase {

    /** A change begins again for this long while other nodes change the same database. */
    private static final Duration RACE_LIMIT = Duration.ofSeconds(5);

    private final Databases databases;
    private final DatabaseReplies replies;
    private final OperationWaits waits;
    private final DatabaseTargets targets;
    private final Function<Caller, SettingRules> rulesOf;
    private final ChangeBuild buildChanges;
    private final RoleSharing sharing;
    private final OtherSessions otherSessions;
    private final OwnerStatements statements;
    private final AllowedAddressRows addresses;
    private final SiblingRows siblings;
    private final ImportRows imports;
    private final JobRows jobs;
    private final UsageRows usage;
    private final KeyedSerializer byId = new KeyedSerializer();

    ChangeDatabase(
            Databases databases,
            DatabaseReplies replies,
            OperationWaits waits,
            DatabaseTargets targets,
            Function<Caller, SettingRules> rulesOf,
            ChangeBuild buildChanges,
            RoleSharing sharing,
            OtherSessions otherSessions,
            OwnerStatements statements,
            AllowedAddressRows addresses,
            SiblingRows siblings,
            ImportRows imports,
            JobRows jobs,
            UsageRows usage) {
        this.databases = databases;
        this.replies = replies;
        this.waits = waits;
        this.targets = targets;
        this.rulesOf = rulesOf;
        this.buildChanges = buildChanges;
        this.sharing = sharing;
        this.otherSessions = otherSessions;
        this.statements = statements;
        this.addresses = addresses;
        this.siblings = siblings;
        this.imports = imports;
        this.jobs = jobs;
        this.usage = usage;
    }

    CompletionStage<AppliedChange> change(Caller caller, ChangeRequest request) {
        DatabaseUse use = use(request);
        if (!(caller instanceof Caller.Session session && setsOwnTemplateFlag(session, request))) {
            CallerRights.require(caller, use);
        }
        return targets.find(caller, request.target(), use).thenCompose(found -> switch (request) {
            case ChangeRequest.Settings settings -> settings(caller, found, settings);
            case ChangeRequest.Scale scale -> update(caller, found, view -> scale(view, scale.profile()));
            case ChangeRequest.Start start -> start(found.id()).thenCompose(replies::applied);
            case ChangeRequest.Stop stop -> databases.stop(found.id()).thenCompose(replies::applied);
            case ChangeRequest.Restart restart -> restart(found.id());
            case ChangeRequest.SleepIfUnused sleep -> sleepIfUnused(found.id());
            case ChangeRequest.Flags flags ->
                setFlags(found, flags)
                        .thenApply(done -> AppliedChange.of(found.row().shown()));
            case ChangeRequest.Trial trial ->
                sharing.tryOut(caller, found, trial.statement())
                        .thenApply(done -> AppliedChange.of(found.row().shown()));
            case ChangeRequest.Statement statement ->
                sharing.run(caller, found, statement)
                        .thenApply(done -> AppliedChange.of(found.row().shown()));
            case ChangeRequest.Disconnect disconnect ->
                OtherSessions.restricted(caller)
                        .map(role -> otherSessions
                                .endAll(role, found.row().spec())
                                .thenApply(done -> AppliedChange.of(found.row().shown())))
                        .orElseGet(() -> disconnect(found));
        });
    }

    /** The request has changed nothing yet, so the catalog needs no new view. */
    private CompletionStage<AppliedChange> sleepIfUnused(String id) {
        return databases
                .sleepIfUnused(id)
                .thenCompose(reply -> reply instanceof DatabaseReply.Accepted accepted
                        ? completedStage(AppliedChange.of(accepted.view()))
                        : replies.applied(reply));
    }

    private static DatabaseUse use(ChangeRequest request) {
        return switch (request) {
            case ChangeRequest.Settings settings -> DatabaseUse.CHANGE;
            case ChangeRequest.Scale scale -> DatabaseUse.START_OR_STOP;
            case ChangeRequest.Start start -> DatabaseUse.START_OR_STOP;
            case ChangeRequest.Stop stop -> DatabaseUse.START_OR_STOP;
            case ChangeRequest.Restart restart -> DatabaseUse.START_OR_STOP;
            case ChangeRequest.SleepIfUnused sleep -> DatabaseUse.START_OR_STOP;
            case ChangeRequest.Flags flags ->
                !flags.allowsConnections().orElse(true)
                        ? DatabaseUse.CLOSE
                        : flags.connectionLimit().equals(Optional.of(0)) ? DatabaseUse.LOCK_OUT : DatabaseUse.ALTER;
            case ChangeRequest.Trial trial -> DatabaseUse.ALTER;
            case ChangeRequest.Statement statement -> DatabaseUse.ALTER;
            case ChangeRequest.Disconnect disconnect -> DatabaseUse.DISCONNECT;
        };
    }

    /**
     * The generation comes from the actor, because the catalog's copy may lag. A generation that is still starting is
     * new enough.
     */
    private CompletionStage<AppliedChange> restart(String id) {
        return replies.current(id)
                .thenApply(AppliedChange::view)
                .thenApply(this::requireMayWake)
                .thenCompose(view -> databases.restart(
                        id, view.state().equals(Lifecycle.BOOTING.word()) ? view.generation() - 1 : view.generation()))
                .thenCompose(replies::applied);
    }

    /** Any database may set its own template flag, even one that may not reach the others. */
    private static boolean setsOwnTemplateFlag(Caller.Session session, ChangeRequest request) {
        return request instanceof ChangeRequest.Flags flags
                && flags.target().database().equals(session.database().spec().name())
                && flags.isTemplate().isPresent()
                && flags.allowsConnections().isEmpty()
                && flags.connectionLimit().isEmpty();
    }

    CompletionStage<AppliedChange> settings(Caller caller, FoundDatabase found, ChangeRequest.Settings request) {
        caller.apiKey().ifPresent(key -> {
            BranchKeyRules.requireSettings(key, request.values().keySet());
            request.build().ifPresent(build -> BranchKeyRules.requireField(key, ChangeRequest.BUILD));
        });
        // The next step wakes the database and can name its roles, so this right is checked before it too.
        DatabaseSetting roles = DatabaseSetting.SHARED_ROLES;
        String before = roles.valueIn(found.row().shown().more());
        rulesOf.apply(caller).requireMayWiden(roles, before, request.values().getOrDefault(roles, before));
        return requireNoJobsOfImport(found, request.values())
                .thenCompose(_ -> sharing.changing(found, request.values(), () -> store(caller, found, request)));
    }

    /** A pattern or a shared plan can reach such a database, whose jobs would then run here and at its source. */
    private CompletionStage<?> requireNoJobsOfImport(FoundDatabase found, Map<DatabaseSetting, String> values) {
        if (!Boolean.parseBoolean(values.get(DatabaseSetting.JOBS))) {
            return completedStage(true);
        }
        return imports.of(found.id())
                .thenAccept(mark -> mark.ifPresent(_ -> {
                    throw Refused.conflict(
                            "the import into the database is unfinished: turn its jobs on when that is complete");
                }));
    }

    private CompletionStage<AppliedChange> store(Caller caller, FoundDatabase found, ChangeRequest.Settings request) {
        return update(
                caller,
                found,
                view -> addresses.of(found.id()).thenCompose(allowed -> {
                    requireConditions(request, view, allowed);
                    return request.build()
                            .filter(build -> !ChangeBuild.has(view, build))
                            .map(build -> buildChanges.move(caller, found, view, build))
                            .orElseGet(() -> rulesOf.apply(caller)
                                    .forChange(request.values(), view, allowed)
                                    .thenCompose(wanted -> apply(view, wanted)))
                            .thenCompose(reply -> setAddresses(caller, found, allowed, request.values(), reply));
                }));
    }

    private static void requireConditions(ChangeRequest.Settings request, DatabaseView view, List<String> allowed) {
        request.tags().ifPresent(tags -> SettingsTag.check(tags, view, allowed));
        request.version().ifPresent(version -> PostgresChoice.requireVersionOf(view, version));
        if (!Labels.in(view.more()).includes(request.required())) {
            throw Refused.of(
                    Refused.Kind.STALE,
                    "the database does not match %s, so it was not changed"
                            .formatted(request.required().text()));
        }
    }

    /** A key that may only create databases can repeat its request, whose first answer may have been lost. */
    CompletionStage<AppliedChange> requireNoChange(
            Caller.Key caller, FoundDatabase found, ChangeRequest.Settings request) {
        return replies.current(found.id()).thenCombine(addresses.of(found.id()), (current, allowed) -> {
            DatabaseView view = current.view();
            requireConditions(request, view, allowed);
            if (!rulesOf.apply(caller).changeNothing(request.values(), view, allowed)
                    || request.build()
                            .filter(build -> !ChangeBuild.has(view, build))
                            .isPresent()) {
                CallerRights.require(
                        caller.key(), Permission.CAN_SCALE, "the database exists, and this would change its settings");
            }
            return current;
        });
    }

    /** The catalog must count the jobs as due before they are on, because it may not know their time. */
    private CompletionStage<DatabaseReply> apply(DatabaseView view, SizeRules.Result wanted) {
        boolean turnsJobsOn = JobSetting.isOn(wanted.tunables().more()) && !JobSetting.isOn(view.more());
        CompletionStage<?> marked = turnsJobsOn ? jobs.markDue(view.id()) : completedStage(false);
        return marked.thenCompose(done -> replace(view, wanted.tunables(), wanted.size()));
    }

    private CompletionStage<DatabaseReply> replace(DatabaseView seen, Tunables tunables, Optional<Profile> size) {
        return databases.change(seen.id(), tunables, size, Optional.of(StoredSettings.tunables(seen)));
    }

    /** The import has turned jobs off, so its key needs no further right to turn them on again. */
    CompletionStage<?> completeImport(Caller caller, FoundDatabase found) {
        CallerRights.require(caller, DatabaseUse.CREATE);
        return imports.of(found.id())
                .thenCompose(mark -> imports.complete(found.id())
                        .thenCompose(done ->
                                mark.isPresent() ? resumeJobs(caller, found, mark.get()) : completedStage(false)));
    }

    /** Without a cutover, the source may go on running the imported jobs. */
    private CompletionStage<Boolean> resumeJobs(Caller caller, FoundDatabase found, UnfinishedImport mark) {
        return jobs.isKnown(found.id()).thenCompose(hasExtension -> {
            if (hasExtension && !mark.status().equals(UnfinishedImport.FOLLOWING)) {
                return completedStage(false);
            }
            return update(caller, found, view -> {
                        Tunables on = JobSetting.turnedOn(StoredSettings.tunables(view));
                        return hasExtension
                                ? apply(view, new SizeRules.Result(Optional.empty(), on))
                                : replace(view, on, Optional.empty());
                    })
                    // The import is complete anyway. Its command reads the setting, and says if jobs are still off.
                    .handle((applied, failure) -> failure == null);
        });
    }

    /** Only the catalog has the addresses. They change after the actor has accepted the other settings. */
    private CompletionStage<DatabaseReply> setAddresses(
            Caller caller,
            FoundDatabase found,
            List<String> before,
            Map<DatabaseSetting, String> values,
            DatabaseReply reply) {
        String text = values.get(DatabaseSetting.ALLOWED_ADDRESSES);
        if (text == null || !(reply instanceof DatabaseReply.Accepted || reply instanceof DatabaseReply.Described)) {
            return completedStage(reply);
        }
        List<String> after = ValueType.Addresses.ranges(text);
        return addresses.set(found.id(), after).thenApply(done -> {
            if (!before.equals(after)) {
                caller.audit()
                        .changed(List.of(new Operation.Change(
                                DatabaseSetting.ALLOWED_ADDRESSES.field(),
                                ValueType.Addresses.format(before),
                                ValueType.Addresses.format(after))));
            }
            return reply;
        });
    }

    /**
     * Runs the changes of one database one after the other, each on the settings that the last one left. If the change
     * of another node comes in between, this one begins again.
     */
    private CompletionStage<AppliedChange> update(
            Caller caller, FoundDatabase found, Function<DatabaseView, CompletionStage<DatabaseReply>> change) {
        return byId.submit(
                found.id(),
                () -> OperationWaits.POLLS
                        .poll(
                                () -> attempt(caller, found, change),
                                reply -> !Database.Change.OUTDATED.equals(reply),
                                RACE_LIMIT)
                        .thenCompose(replies::applied));
    }

    private CompletionStage<DatabaseReply> attempt(
            Caller caller, FoundDatabase found, Function<DatabaseView, CompletionStage<DatabaseReply>> change) {
        return replies.current(found.id())
                .thenCompose(before -> change.apply(before.view()).thenApply(reply -> {
                    if (reply instanceof DatabaseReply.Accepted accepted) {
                        caller.audit().changed(differences(before.view(), accepted.view()));
                    }
                    return reply;
                }));
    }

    private static List<Operation.Change> differences(DatabaseView before, DatabaseView after) {
        List<Operation.Change> changes = new ArrayList<>();
        for (DatabaseSetting setting : DatabaseSetting.ALL) {
            changes.add(new Operation.Change(
                    setting.field(),
                    StoredSettings.value(setting, before, List.of()),
                    StoredSettings.value(setting, after, List.of())));
        }
        changes.add(new Operation.Change(
                ChangeRequest.BUILD,
                before.history().postgresBuild().orElse(""),
                after.history().postgresBuild().orElse("")));
        changes.removeIf(change -> change.from().equals(change.to()));
        return changes;
    }

    /** The limits that follow the size move first, so that the autoscaler does not undo the new size. */
    private CompletionStage<DatabaseReply> scale(DatabaseView view, Profile profile) {
        SizeRules before = new SizeRules(view.size(), view.targetProfile(), StoredSettings.tunables(view));
        Tunables tunables =
                before.after(Map.of(DatabaseSetting.SIZE, profile.name())).tunables();
        if (tunables.equals(before.tunables())) {
            return databases.scale(view.id(), profile);
        }
        return replace(view, tunables, Optional.empty())
                .thenCompose(reply -> reply instanceof DatabaseReply.Accepted
                        ? databases.scale(view.id(), profile)
                        : completedStage(reply));
    }

    /** Starting a database that is awake changes nothing, so the plan always allows it. */
    CompletionStage<DatabaseReply> start(String databaseId) {
        if (usage.exhausted().isEmpty()) {
            return databases.start(databaseId);
        }
        return databases.describe(databaseId).thenCompose(reply -> {
            if (reply instanceof DatabaseReply.Described described) {
                requireMayWake(described.view());
            }
            return databases.start(databaseId);
        });
    }

    private DatabaseView requireMayWake(DatabaseView view) {
        usage.exhausted().filter(any -> view.targetScale() == 0).ifPresent(reason -> {
            throw Refused.limitExceeded(reason);
        });
        return view;
    }

    private CompletionStage<?> setFlags(FoundDatabase found, ChangeRequest.Flags flags) {
        // The limit comes first, because it needs a connection.
        return flags.connectionLimit()
                .map(limit -> execute(
                        found,
                        "ALTER DATABASE \"%s\" CONNECTION LIMIT %d"
                                .formatted(found.row().spec().name(), limit)))
                .orElseGet(() -> completedStage(true))
                .thenCompose(done -> siblings.change(found.id(), flags.isTemplate(), flags.allowsConnections()))
                .thenCompose(done -> flags.allowsConnections().isPresent()
                        ? waits.seenByAllGateways().thenApply(seen -> done)
                        : completedStage(done));
    }

    private CompletionStage<Boolean> execute(FoundDatabase found, String sql) {
        return statements.run(found.tenant(), found.row().spec(), session -> {
            session.execute(sql);
            return true;
        });
    }

    private CompletionStage<AppliedChange> disconnect(FoundDatabase found) {
        return replies.hasClients(found.id())
                .thenCompose(clients -> clients
                        ? OperationWaits.POLLS
                                .poll(
                                        () -> databases.disconnect(found.id()),
                                        reply -> !(reply instanceof DatabaseReply.Unavailable),
                                        OperationWaits.CLIENTS_LIMIT)
                                .thenCompose(replies::applied)
                        : completedStage(AppliedChange.of(found.row().shown())));
    }
}
