package io.spg99.control.operation;

import static io.spg99.base.text.Quoting.identifier;
import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.catalog.database.DatabaseRows;
import io.spg99.catalog.database.SiblingRows;
import io.spg99.catalog.database.SiblingRows.Entry;
import io.spg99.catalog.role.NewRoles;
import io.spg99.catalog.role.SharedRoleRows;
import io.spg99.compute.role.RoleCatalog.Wanted;
import io.spg99.compute.role.SharedRole;
import io.spg99.compute.role.SharedRoles;
import io.spg99.control.job.OwnerSession;
import io.spg99.control.rule.Caller;
import io.spg99.control.rule.DatabaseTargets;
import io.spg99.control.rule.FoundDatabase;
import io.spg99.control.rule.Refused;
import io.spg99.control.rule.SessionRules;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.Limits;
import io.spg99.lifecycle.model.Loss;
import io.spg99.settings.DatabaseSetting;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Decides which roles the operations share with which database, and has the databases' writers do that. */
public final class RoleSharing {

    /** A writer that is being replaced serves no request for a moment. */
    private static final Duration WRITER_LIMIT = Duration.ofSeconds(10);

    /** The library lets {@code postgres} have this many roles. */
    private static final int MOST_IN_POSTGRES = 5000;

    private static final int MOST_NAMED = 20;

    /** The names of this many roles fit into one request to a writer. */
    private static final int MOST_OF_TEMPLATE = 500;

    private static final String ROLES_TO_SHARE = """
            SELECT rolname FROM pg_catalog.pg_roles
            WHERE oid >= 16384 AND NOT rolsuper AND rolname <> session_user AND rolname !~ '^(spg99_|dropped_[0-9])'
            LIMIT %d""".formatted(MOST_OF_TEMPLATE + 1);

    private final SharedRoleRows rows;
    private final SiblingRows siblings;
    private final DatabaseRows databaseRows;
    private final DatabaseTargets targets;
    private final OwnerStatements statements;
    private final RoleServers roleServers;
    private final OperationWaits waits;

    RoleSharing(
            SharedRoleRows rows,
            SiblingRows siblings,
            DatabaseRows databaseRows,
            DatabaseTargets targets,
            OwnerStatements statements,
            RoleServers roleServers,
            OperationWaits waits) {
        this.rows = rows;
        this.siblings = siblings;
        this.databaseRows = databaseRows;
        this.targets = targets;
        this.statements = statements;
        this.roleServers = roleServers;
        this.waits = waits;
    }

    /**
     * Returns the shared roles with these names in a database, and first shares those that are its own. The database
     * must be awake.
     */
    private CompletionStage<List<SharedRole>> publish(String databaseId, List<String> names) {
        if (names.isEmpty()) {
            return completedStage(List.of());
        }
        return rows.named(databaseId, names)
                .thenCompose(shared -> shared.size() == names.size()
                        ? completedStage(shared)
                        : requireMayShare(databaseId)
                                .thenCompose(may -> sync(databaseId, new SharedRoles.Request(names, List.of())))
                                .thenCompose(synced -> rows.named(databaseId, names)));
    }

    private CompletionStage<Void> requireMayShare(String databaseId) {
        return rows.isFromBranch(databaseId).thenAccept(fromBranch -> {
            if (fromBranch) {
                throw new Refused(
                        Refused.Kind.FORBIDDEN,
                        "permission denied to share a role of this database",
                        Map.of(),
                        new Refused.Words(
                                "",
                                "It is a copy of a branch with a password of its own.",
                                "Create the role in another database of the tenant."));
            }
        });
    }

    private CompletionStage<Void> sync(String databaseId, SharedRoles.Request request) {
        return OperationWaits.POLLS
                .poll(() -> roleServers.sync(databaseId, request), synced -> synced, WRITER_LIMIT)
                .thenAccept(synced -> {
                    if (!synced) {
                        throw Refused.unavailable(
                                "the database cannot change its shared roles now: end transactions that have changed a role, and try again");
                    }
                });
    }

    /** Shares a database's own role if it has {@code CREATEDB}, which only that database knows. Wakes it. */
    public CompletionStage<Optional<SharedRole>> publishIfCreatesDatabases(Entry home, String role) {
        return statements
                .run(
                        home.tenant(),
                        home.spec(),
                        session -> session.hasRows("SELECT FROM pg_roles WHERE rolname = ? AND rolcreatedb", role))
                .thenCompose(creates -> publish(home.spec().databaseId(), creates ? List.of(role) : List.of()))
                .thenApply(shared -> shared.stream().findFirst());
    }

    /** Runs a query as the tenant's user. Wakes the database. */
    public CompletionStage<List<String>> read(Entry database, String query) {
        return statements.run(database.tenant(), database.spec(), session -> session.texts(query));
    }

    /** Whether a role or {@code public} has one of the privileges on a database, which needs that role. Wakes it. */
    public CompletionStage<Boolean> hasPrivilege(Entry database, String role, String privileges) {
        return statements.run(database.tenant(), database.spec(), session -> session.hasRows("""
                SELECT FROM (SELECT rolname FROM pg_roles UNION ALL SELECT 'public') r
                WHERE CASE WHEN rolname = ? THEN has_database_privilege(rolname, current_database(), ?) END""", role, privileges));
    }

    public CompletionStage<?> seenByAllGateways() {
        return waits.seenByAllGateways();
    }

    // ---- CREATE DATABASE and DROP DATABASE ----

    /** As in PostgreSQL, a role copies the databases that it owns, and templates. */
    CompletionStage<Void> requireMayCopy(Caller.Session session, Optional<Entry> template) {
        if (template.isEmpty()
                || session.isTenant()
                || template.get().spec().name().equals(DatabaseNames.DEFAULT_TEMPLATE)) {
            return completedStage(null);
        }
        Entry source = template.get();
        return targets.owns(session, source)
                .thenCompose(owns -> owns || !source.attributes().template()
                        ? completedStage(owns)
                        : roleOf(session)
                                .thenCompose(role -> role.map(
                                                found -> rows.isIn(source.spec().databaseId(), found.id()))
                                        .orElseGet(() -> completedStage(false))))
                .thenAccept(allowed -> {
                    if (!allowed) {
                        throw SessionRules.notOwner("permission denied to copy database \""
                                + source.spec().name() + "\"");
                    }
                });
    }

    private CompletionStage<Optional<SharedRole>> roleOf(Caller.Session session) {
        return session.isTenant()
                ? completedStage(Optional.empty())
                : rows.named(session.database().spec().databaseId(), session.role());
    }

    /** Returns the limits of the role's first database, which it must not escape by a login to another one. */
    CompletionStage<Limits> limitsOf(Caller.Session session) {
        return roleOf(session)
                .thenCompose(role -> role.map(found -> siblings.withId(found.firstDatabaseId()))
                        .orElseGet(() -> completedStage(Optional.empty())))
                .thenApply(first -> first.map(entry -> entry.view().limits()).orElse(Limits.NONE));
    }

    /** @param owner empty for the tenant's user */
    CompletionStage<NewRoles> ofNew(Caller caller, Optional<String> owner, Optional<Entry> template) {
        if (!(caller instanceof Caller.Session session)) {
            return completedStage(NewRoles.NONE);
        }
        Optional<String> creator = Optional.of(session.role()).filter(role -> !session.isTenant());
        Optional<String> templateId = template.map(entry -> entry.spec().databaseId());
        List<String> names =
                Stream.concat(owner.stream(), creator.stream()).distinct().toList();
        return publish(session.database().spec().databaseId(), names)
                .thenCompose(named -> template.map(
                                entry -> shareRolesOf(entry, names).thenApply(done -> named))
                        .orElseGet(() -> completedStage(named)))
                .thenCombine(
                        templateId.map(rows::isFromBranch).orElseGet(() -> completedStage(false)),
                        (named, fromBranch) -> new NewRoles(
                                named,
                                owner,
                                creator.map(name -> named.stream()
                                        .filter(role -> role.name().equals(name))
                                        .findFirst()
                                        .orElseThrow(RoleSharing::roleHasChanged)
                                        .id()),
                                templateId,
                                fromBranch,
                                true));
    }

    /**
     * Shares a template's own roles, so that its copy has the same roles, as on one server. It wakes the template only
     * if one of them can log in. For a role that stays unshared, the catalog passes the changes of its login on.
     *
     * @param taken the names that mean roles of the caller's database in the copy
     */
    private CompletionStage<?> shareRolesOf(Entry template, List<String> taken) {
        String id = template.spec().databaseId();
        if (!template.attributes().allowsConnections()) {
            return completedStage(true);
        }
        return rows.hasOwnLogins(id)
                .thenCombine(rows.isFromBranch(id), (hasLogins, fromBranch) -> hasLogins && !fromBranch)
                .thenCompose(shares -> shares ? read(template, ROLES_TO_SHARE) : completedStage(List.<String>of()))
                .thenCompose(names -> publish(
                        id,
                        names.size() > MOST_OF_TEMPLATE
                                ? List.of()
                                : names.stream()
                                        .filter(name -> !taken.contains(name))
                                        .toList()));
    }

    /** Tells the session which roles a new database has got, and {@code postgres} that it has to list them. */
    CompletionStage<?> announce(Caller caller, List<String> shared) {
        if (shared.isEmpty() || !(caller instanceof Caller.Session session)) {
            return completedStage(true);
        }
        session.shared().accept(shared);
        return roleServers.refresh(session.tenant().pgUser());
    }

    CompletionStage<?> dropped(Caller.Session session, String databaseId) {
        return roleOf(session).thenCompose(role -> rows.dropped(databaseId, role.map(SharedRole::id)));
    }

    // ---- statements that run in another database ----

    /**
     * Runs the statement there, as the caller's role. The database first gets that role and the grantees, if it lacks
     * them.
     */
    CompletionStage<?> run(Caller caller, FoundDatabase found, ChangeRequest.Statement statement) {
        if (!(caller instanceof Caller.Session session)) {
            throw new IllegalArgumentException("only a session has statements");
        }
        return missing(session, found, statement)
                .thenCompose(names -> publish(session.database().spec().databaseId(), names))
                .thenCompose(roles -> roles.isEmpty()
                        ? execute(session, found, statement.sql())
                        : shareAndExecute(session, found, roles, statement.sql()));
    }

    /** Runs the statement there and rolls it back. A new role stands in for each one that {@link #run} would share. */
    CompletionStage<?> tryOut(Caller caller, FoundDatabase found, ChangeRequest.Statement statement) {
        if (!(caller instanceof Caller.Session session)) {
            throw new IllegalArgumentException("only a session has statements");
        }
        String callerId = session.database().spec().databaseId();
        return missing(session, found, statement)
                .thenCompose(names -> rows.named(callerId, names)
                        .thenCompose(shared ->
                                shared.size() == names.size() ? completedStage(null) : requireMayShare(callerId))
                        .thenCompose(may -> standIns(session, found, names)))
                .thenCompose(standIns ->
                        statements.run(found.tenant(), found.row().spec(), other -> {
                            other.execute("BEGIN");
                            for (String sql : standIns) {
                                other.execute(sql);
                            }
                            execute(session, other, statement.sql());
                            other.execute("ROLLBACK");
                            return true;
                        }));
    }

    /** Returns the statements that create the missing roles. The caller's server checks its rights on the others. */
    private CompletionStage<List<String>> standIns(Caller.Session session, FoundDatabase found, List<String> missing) {
        List<String> others = missing.stream()
                .filter(name -> !name.equals(session.role()))
                .map(name -> "CREATE ROLE " + identifier(name)
                        + (session.isTenant() ? "" : " ADMIN " + identifier(session.role())))
                .toList();
        if (!missing.contains(session.role())) {
            return completedStage(others);
        }
        return roleOf(session)
                .thenCombine(
                        rows.wanted(found.id()),
                        (own, there) -> Stream.concat(
                                        standIn(
                                                own.orElseThrow(RoleSharing::roleHasChanged),
                                                there.map(Wanted::roles).orElse(List.of())),
                                        others.stream())
                                .toList());
    }

    /** Returns the statements that create a role with its rights, and its memberships in any of these groups. */
    private static Stream<String> standIn(SharedRole role, List<SharedRole> groups) {
        String name = identifier(role.name());
        Map<String, String> memberships = role.definition().groups();
        return Stream.concat(
                Stream.of(Stream.of("createdb", "createrole")
                        .filter(role.definition()::is)
                        .collect(Collectors.joining(" ", "CREATE ROLE " + name + " ", ""))),
                groups.stream()
                        .filter(group -> memberships.containsKey(group.id()))
                        .map(group -> "GRANT %s TO %s WITH %s"
                                .formatted(identifier(group.name()), name, memberships.get(group.id()))));
    }

    private static Refused roleHasChanged() {
        return Refused.unavailable("the session's role has just been changed: try again");
    }

    /**
     * Returns those of the grantees and the caller that the database lacks. The caller may be only its owner's member.
     */
    private CompletionStage<List<String>> missing(
            Caller.Session session, FoundDatabase found, ChangeRequest.Statement statement) {
        if (session.isTenant()) {
            return missing(found, statement.grantees());
        }
        List<String> names = Stream.concat(Stream.of(session.role()), statement.grantees().stream())
                .distinct()
                .toList();
        return missing(found, names)
                .thenCompose(missing -> missing.contains(session.role())
                        ? completedStage(missing)
                        : requireSameRole(session, found).thenApply(same -> missing));
    }

    /** The statement must not get the rights of another role that has the caller's name in that database. */
    private CompletionStage<Void> requireSameRole(Caller.Session session, FoundDatabase found) {
        return roleOf(session).thenAcceptBoth(rows.named(found.id(), session.role()), (own, there) -> {
            if (own.isEmpty() || !own.map(SharedRole::id).equals(there.map(SharedRole::id))) {
                throw Refused.denied(
                        "alter",
                        "Database \"%s\" has another role named \"%s\"."
                                .formatted(found.row().spec().name(), session.role()),
                        "Do this as the database's owner or the tenant's user.");
            }
        });
    }

    /** A role that the database has already is the one that the statement means. A branch gets no other. */
    private CompletionStage<List<String>> missing(FoundDatabase found, List<String> names) {
        if (names.isEmpty()) {
            return completedStage(List.of());
        }
        return siblings.withId(found.id())
                .thenCompose(entry -> entry.filter(Entry::ownPassword).isPresent()
                        ? completedStage(List.of())
                        : statements.run(
                                found.tenant(),
                                found.row().spec(),
                                session -> session.texts(
                                        "SELECT name FROM unnest(?) name WHERE NOT EXISTS (SELECT FROM pg_roles WHERE rolname = name)",
                                        names)));
    }

    /** A statement that fails leaves the database without the roles. */
    private CompletionStage<Boolean> shareAndExecute(
            Caller.Session session, FoundDatabase found, List<SharedRole> roles, String sql) {
        List<String> ids = roles.stream().map(SharedRole::id).toList();
        return rows.share(found.id(), ids)
                // This statement wakes the database again if it has fallen asleep meanwhile.
                .thenCompose(
                        shared -> statements.run(found.tenant(), found.row().spec(), other -> other.hasRows("SELECT")))
                .thenCompose(awake -> sync(found.id(), SharedRoles.Request.NONE))
                .thenCompose(applied -> execute(session, found, sql))
                .exceptionallyCompose(failure -> rows.unshare(found.id(), ids)
                        .thenCompose(
                                undone -> roleServers.refresh(session.tenant().pgUser()))
                        .thenCompose(applied -> CompletableFuture.failedStage(failure)))
                .thenCompose(done -> {
                    session.shared().accept(roles.stream().map(SharedRole::name).toList());
                    return waits.seenByAllGateways().thenApply(seen -> true);
                });
    }

    private CompletionStage<Boolean> execute(Caller.Session caller, FoundDatabase found, String sql) {
        return statements.run(found.tenant(), found.row().spec(), session -> {
            execute(caller, session, sql);
            return true;
        });
    }

    private static void execute(Caller.Session caller, OwnerSession session, String sql) throws SQLException {
        if (!caller.isTenant()) {
            session.execute("SET ROLE " + identifier(caller.role()));
        }
        session.execute(sql);
    }

    // ---- the setting shared_roles ----

    static void requireOffInBranch(Map<DatabaseSetting, String> settings) {
        if (Boolean.parseBoolean(settings.get(DatabaseSetting.SHARED_ROLES))) {
            throw inBranch();
        }
    }

    private static Refused inBranch() {
        return Refused.badField(
                DatabaseSetting.SHARED_ROLES.field(),
                "a branch with a password of its own cannot have shared_roles: copy the database with CREATE DATABASE ... TEMPLATE");
    }

    /** Runs a change of settings. If it changes {@code shared_roles}, the result waits until that is in effect. */
    CompletionStage<AppliedChange> changing(
            FoundDatabase found, Map<DatabaseSetting, String> values, Supplier<CompletionStage<AppliedChange>> change) {
        String wanted = values.get(DatabaseSetting.SHARED_ROLES);
        if (wanted == null
                || wanted.equals(
                        DatabaseSetting.SHARED_ROLES.valueIn(found.row().shown().more()))) {
            return change.get();
        }
        CompletionStage<List<String>> lost = Boolean.parseBoolean(wanted)
                ? requireNoCollision(found).thenApply(free -> List.of())
                : rows.givenBySetting(found.id());
        return lost.thenCompose(names -> change.get().thenApply(applied -> applied.losing(losses(names))))
                .thenCompose(applied -> roleServers
                        .refresh(found.tenant().pgUser())
                        .thenCompose(refreshed -> databaseRows.knownToAllGateways())
                        .thenApply(known -> applied));
    }

    /** Names the first roles. The last message counts the others. */
    private static List<Loss> losses(List<String> roles) {
        List<Loss> losses = new ArrayList<>();
        for (String role : roles.subList(0, Math.min(roles.size(), MOST_NAMED))) {
            int unnamed = losses.size() == MOST_NAMED - 1 ? roles.size() - MOST_NAMED : 0;
            losses.add(new Loss(
                    "role",
                    role,
                    "The database no longer has the shared role \"%s\"%s. Turn shared_roles on to undo that."
                            .formatted(role, unnamed > 0 ? " and " + unnamed + " more" : "")));
        }
        return losses;
    }

    /** Wakes the database. A maintenance database needs that in any case, because its writer shares its roles. */
    private CompletionStage<Void> requireNoCollision(FoundDatabase found) {
        return rows.isSource(found.id()).thenCompose(sharesAll -> requireNoCollision(found, sharesAll));
    }

    private CompletionStage<Void> requireNoCollision(FoundDatabase found, boolean sharesAll) {
        DatabaseSpec database = found.row().spec();
        return siblings.withId(found.id())
                .thenCompose(entry -> {
                    if (entry.filter(Entry::ownPassword).isPresent()) {
                        throw inBranch();
                    }
                    return rows.notYetIn(database);
                })
                .thenCompose(names -> names.isEmpty() && !sharesAll
                        ? completedStage(List.<String>of())
                        : statements.run(found.tenant(), database, session -> {
                            if (sharesAll && session.hasRows("SELECT FROM pg_roles OFFSET " + MOST_IN_POSTGRES)) {
                                throw Refused.conflict("the database \"" + database.name() + "\" can share at most "
                                        + MOST_IN_POSTGRES + " roles: drop some first");
                            }
                            return session.texts(
                                    "SELECT rolname FROM pg_roles WHERE rolname = ANY (?) ORDER BY 1", names);
                        }))
                .thenAccept(taken -> {
                    if (!taken.isEmpty()) {
                        throw Refused.conflict(
                                "shared_roles stays off, because these roles of the database have the names of shared ones: %s; rename or drop them first"
                                        .formatted(listed(taken)));
                    }
                });
    }

    /** Returns the first names in quotes, and the number of the others. */
    public static String listed(List<String> names) {
        return names.stream().limit(MOST_NAMED).map(name -> '"' + name + '"').collect(Collectors.joining(", "))
                + (names.size() > MOST_NAMED ? " and " + (names.size() - MOST_NAMED) + " more" : "");
    }
}
