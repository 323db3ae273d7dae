package io.spg99.control.sibling;

import io.spg99.catalog.database.SiblingRows;
import io.spg99.catalog.database.SiblingRows.Entry;
import io.spg99.catalog.role.SharedRoleRows;
import io.spg99.catalog.tenant.MaintenanceDatabases;
import io.spg99.catalog.tenant.TenantRows;
import io.spg99.compute.role.SharedRole;
import io.spg99.compute.sibling.SiblingAnswer;
import io.spg99.compute.sibling.SiblingAnswer.Sibling;
import io.spg99.compute.sibling.SiblingRequest;
import io.spg99.compute.sibling.SiblingRequest.Kind;
import io.spg99.control.operation.DatabaseClients;
import io.spg99.control.operation.NewDatabase;
import io.spg99.control.rule.AuditTrail;
import io.spg99.control.rule.Caller;
import io.spg99.control.rule.DatabaseTarget;
import io.spg99.control.rule.SessionRules;
import io.spg99.control.sibling.TenantApi.Action;
import io.spg99.gateway.login.AddressRanges;
import io.spg99.lifecycle.setting.IcuLocale;
import io.spg99.lifecycle.view.DatabaseView;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Finds the database that has made a request, and runs the request as an operation of that database's session. */
public final class SiblingStatements {

    public static final String SETTING = "spg99.lifecycle.databases-by-sql";

    /** This many siblings fit into one message between nodes. */
    static final int PAGE = 500;

    private static final String TURNED_OFF = "The operator has turned off the management of databases by SQL.";
    private static final String USE_THE_API = "Use the API or 'spg99 db': POST /v2/tenants/{tenant}/dbs creates one.";

    private final SiblingRows siblings;
    private final SharedRoleRows sharedRoles;
    private final TenantRows tenants;
    private final DatabaseClients clients;
    private final TenantApi api;
    private final boolean enabled;
    private final RoleRequests roles;

    /** @param enabled whether the operator lets SQL manage databases */
    public SiblingStatements(
            SiblingRows siblings,
            SharedRoleRows sharedRoles,
            TenantRows tenants,
            DatabaseClients clients,
            TenantApi api,
            boolean enabled) {
        this.siblings = siblings;
        this.sharedRoles = sharedRoles;
        this.tenants = tenants;
        this.clients = clients;
        this.api = api;
        this.enabled = enabled;
        this.roles = new RoleRequests(siblings, sharedRoles, api, enabled);
    }

    /** The result never fails. */
    public CompletionStage<SiblingAnswer> answer(SiblingRequest request, boolean repeated) {
        return CompletableFuture.completedStage(request)
                .thenCompose(same -> request.kind() == Kind.OPEN
                        ? request.has(SiblingRequest.AS_ROLE)
                                ? roles.visit(request, () -> open(request))
                                : open(request)
                        : siblings.withId(request.caller())
                                .thenCompose(caller -> caller.map(found -> answer(request, found, repeated))
                                        .orElseGet(() -> withoutCaller(request))))
                .exceptionally(failure -> StatementRefusal.of(failure).answer());
    }

    /** The system database is in no tenant. */
    private static CompletionStage<SiblingAnswer> withoutCaller(SiblingRequest request) {
        String text = "the current database belongs to no tenant";
        return CompletableFuture.completedStage(
                request.kind() == Kind.LIST
                        ? SiblingAnswer.notice(text, "")
                        : SiblingAnswer.error(StatementRefusal.WRONG_STATE, text, ""));
    }

    /** Creates {@code postgres} or {@code template1}, if one of the tenant's databases allows the client's address. */
    private CompletionStage<SiblingAnswer> open(SiblingRequest request) {
        String name = request.database();
        if (!enabled) {
            throw StatementRefusal.unknown(name);
        }
        return siblings.widest(request.caller()).thenCompose(found -> {
            SiblingRows.Widest widest = found.filter(all -> AddressRanges.parse(all.addresses())
                            .allowsAllOf(AddressRanges.parse(
                                    request.option("client").stream().toList())))
                    .orElseThrow(() -> StatementRefusal.unknown(name));
            return createStandard(widest, name, "first login");
        });
    }

    private CompletionStage<SiblingAnswer> createStandard(SiblingRows.Widest widest, String name, String cause) {
        AuditTrail audit =
                audit(new TenantApi.Audited(Action.CREATE, cause, widest.tenant(), name, Map.of(), Optional.empty()));
        return SiblingStatement.done(api.operations()
                .create(
                        new Caller.FirstLogin(widest, audit),
                        new NewDatabase(
                                new DatabaseTarget(widest.tenant().name(), name),
                                Map.of(),
                                Optional.empty(),
                                NewDatabase.Template.PLAIN,
                                false)));
    }

    /**
     * {@code pg_database} lists a standard database before it exists. So a statement that changes it first creates it,
     * as a login does, and one that would drop it must not report that it does not exist.
     */
    private CompletionStage<?> provideStandard(SiblingRequest request, Caller.Session caller) {
        String name = request.database();
        if (request.kind() == Kind.CREATE
                || !StandardDatabases.NAMES.contains(name)
                || SessionRules.whyAlone(caller.database()).isPresent()) {
            return CompletableFuture.completedStage(true);
        }
        return siblings.named(caller.tenant().id(), name).thenCompose(found -> {
            if (found.isPresent()) {
                return CompletableFuture.completedStage(SiblingAnswer.DONE);
            }
            boolean changes = request.kind() == Kind.ALTER || request.kind() == Kind.RUN;
            if (!changes || !caller.isTenant() || !MaintenanceDatabases.NAMES.contains(name)) {
                return refuse(
                        caller,
                        StatementRefusal.denied(
                                request.kind() == Kind.DROP ? "drop" : "alter",
                                "The platform provides the database \"" + name + "\".",
                                "Leave the statement out."));
            }
            return siblings.widest(caller.tenant().pgUser())
                    .thenCompose(widest -> createStandard(
                            widest.orElseThrow(() -> StatementRefusal.unknown(name)), name, "first statement"));
        });
    }

    private CompletionStage<SiblingAnswer> answer(SiblingRequest request, Entry database, boolean repeated) {
        if (request.kind() == Kind.LIST) {
            return list(request, database);
        }
        if (request.kind() == Kind.ROLE) {
            return roles.check(request, database);
        }
        if (request.kind() == Kind.LIST_ROLES) {
            return roles.listOthers(database);
        }
        if (request.kind() == Kind.LIST_CLIENTS) {
            return clients.of(database.spec()).thenApply(SessionClients::answer);
        }
        Optional<String> role = request.option(SiblingRequest.AS_ROLE);
        Action action = switch (request.kind()) {
            case CREATE -> Action.CREATE;
            case DROP -> Action.DELETE;
            case RENAME -> Action.RENAME;
            default -> Action.CHANGE;
        };
        AuditTrail audit = audit(new TenantApi.Audited(
                action,
                "SQL in " + database.spec().name()
                        + role.map(name -> " as " + name).orElse(""),
                database.tenant(),
                request.database(),
                fields(request),
                request.loginId().map(id -> new TenantApi.Login(database.spec(), id))));
        AtomicReference<List<String>> shared = new AtomicReference<>(List.of());
        Caller.Session caller = new Caller.Session(
                database,
                role.orElse(database.spec().roleName()),
                request.option(SiblingRequest.CREATEDB)
                        .map(Boolean::parseBoolean)
                        .orElse(role.isEmpty()),
                request.id(),
                repeated,
                audit,
                shared::set);
        if (request.kind() == Kind.RENAME
                && request.database().equals(database.spec().name())) {
            return refuseOwnRename(caller, request.option("to").orElseThrow());
        }
        if (!enabled && !setsOwnTemplateFlag(request, database)) {
            String verb = action == Action.CREATE ? "create" : action == Action.DELETE ? "drop" : "alter";
            return refuse(caller, StatementRefusal.denied(verb, TURNED_OFF, USE_THE_API));
        }
        return provideStandard(request, caller)
                .thenCompose(provided -> run(request, caller))
                .thenApply(answer ->
                        shared.get().isEmpty() ? answer : RoleRequests.notice(shared.get(), request.database()));
    }

    /**
     * PostgreSQL reports a taken name first. A session that may not see the other databases learns none of their names.
     */
    private CompletionStage<SiblingAnswer> refuseOwnRename(Caller.Session caller, String to) {
        boolean seesOthers = enabled && SessionRules.whyAlone(caller.database()).isEmpty();
        return siblings.named(caller.tenant().id(), to).thenCompose(holder -> {
            boolean taken = StandardDatabases.NAMES.contains(to)
                    || to.equals(caller.database().spec().name())
                    || (seesOthers && holder.isPresent());
            return refuse(
                    caller,
                    taken
                            ? StatementRefusal.taken(to)
                            : new StatementRefusal(
                                    StatementRefusal.NOT_SUPPORTED,
                                    "current database cannot be renamed",
                                    "Connect to another database of the tenant, such as \"postgres\", or run "
                                            + SessionRules.renameCommand(caller.database()) + "."));
        });
    }

    /**
     * An operation records its own refusals in the audit log. This method records those that come before the operation.
     */
    private static CompletionStage<SiblingAnswer> refuse(Caller caller, StatementRefusal refusal) {
        return caller.audit().record(() -> CompletableFuture.failedStage(refusal));
    }

    private CompletionStage<SiblingAnswer> run(SiblingRequest request, Caller.Session caller) {
        try {
            return new SiblingStatement(request, caller, api.operations()).run();
        } catch (StatementRefusal ofAnOption) {
            return refuse(caller, ofAnOption);
        }
    }

    /** This concerns no other database, so the operator's switch does not cover it. */
    private static boolean setsOwnTemplateFlag(SiblingRequest request, Entry database) {
        return request.kind() == Kind.ALTER
                && request.database().equals(database.spec().name())
                && request.statementOptions().equals(Set.of("is_template"));
    }

    private AuditTrail audit(TenantApi.Audited entry) {
        return new AuditTrail() {
            @Override
            public <T> CompletionStage<T> record(Supplier<CompletionStage<T>> operation) {
                return api.record(entry, operation);
            }
        };
    }

    /** The text of a statement is left out, because it may set a parameter to a secret. */
    private static Map<String, Object> fields(SiblingRequest request) {
        Map<String, Object> fields = new HashMap<>();
        request.option("template").ifPresent(name -> fields.put("from", Map.of("database", name)));
        request.option("owner").ifPresent(name -> fields.put("owner", name));
        request.option("to").ifPresent(name -> fields.put("new_name", name));
        request.option("command").ifPresent(tag -> fields.put("command", tag));
        request.option("is_template").ifPresent(value -> fields.put("is_template", value));
        request.option("allow_connections").ifPresent(value -> fields.put("allow_connections", value));
        if (request.has("force")) {
            fields.put("force", true);
        }
        if (request.kind() == Kind.DISCONNECT) {
            fields.put("command", "pg_terminate_backend");
        }
        return fields;
    }

    private CompletionStage<SiblingAnswer> list(SiblingRequest request, Entry database) {
        Optional<String> alone = enabled ? SessionRules.whyAlone(database) : Optional.of(TURNED_OFF);
        if (alone.isPresent()) {
            return CompletableFuture.completedStage(
                    SiblingAnswer.notice("the tenant's other databases are not listed", alone.get()));
        }
        String tenantId = database.tenant().id();
        return stored(request, database)
                .thenCombine(
                        tenants.locales(List.of(tenantId)),
                        (page, locales) -> SiblingAnswer.of(StandardDatabases.addTo(
                                page,
                                request.database(),
                                database.spec().name(),
                                Optional.ofNullable(locales.get(tenantId)),
                                !request.has(SiblingRequest.AS_ROLE))));
    }

    private CompletionStage<List<Sibling>> stored(SiblingRequest request, Entry database) {
        Optional<String> name = request.option(SiblingRequest.AS_ROLE);
        if (name.isEmpty()) {
            return siblings.page(database.spec(), request.database(), PAGE)
                    .thenCompose(page -> describe(page, owner -> true));
        }
        return sharedRoles
                .named(database.spec().databaseId(), name.get())
                .thenCompose(role -> role.isEmpty()
                        ? CompletableFuture.completedStage(List.<Sibling>of())
                        : siblings.page(database.spec(), role.get().id(), request.database(), PAGE)
                                .thenCompose(page -> describe(page, owner -> SessionRules.owns(role, owner))));
    }

    /** @param owns says whether the session has the rights of a database's owner */
    private CompletionStage<List<Sibling>> describe(List<Entry> page, Predicate<Optional<SharedRole>> owns) {
        List<String> ids = page.stream().map(entry -> entry.spec().databaseId()).toList();
        return sharedRoles
                .owners(ids)
                .thenCombine(
                        sharedRoles.unsharedOwners(ids),
                        (shared, unshared) -> page.stream()
                                .map(entry -> {
                                    String id = entry.spec().databaseId();
                                    Optional<SharedRole> owner = Optional.ofNullable(shared.get(id));
                                    return sibling(
                                            entry,
                                            owner.map(SharedRole::name).or(() -> Optional.ofNullable(unshared.get(id))),
                                            owns.test(owner));
                                })
                                .toList());
    }

    private static Sibling sibling(Entry entry, Optional<String> owner, boolean owned) {
        DatabaseView view = entry.view();
        return new Sibling(
                view.id(),
                entry.spec().name(),
                IcuLocale.of(view.more()),
                entry.attributes().template(),
                entry.attributes().allowsConnections(),
                owned && SessionRules.isManaged(entry),
                view.history().liveBytes().or(view::storageBytes).orElse(0L),
                owner);
    }
}
