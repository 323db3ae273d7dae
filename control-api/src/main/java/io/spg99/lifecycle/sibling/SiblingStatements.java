package io.spg99.lifecycle.sibling;

import io.spg99.compute.role.SharedRole;
import io.spg99.compute.sibling.SiblingAnswer;
import io.spg99.compute.sibling.SiblingAnswer.Sibling;
import io.spg99.compute.sibling.SiblingRequest;
import io.spg99.compute.sibling.SiblingRequest.Kind;
import io.spg99.gateway.login.AddressRanges;
import io.spg99.lifecycle.catalog.SiblingRows;
import io.spg99.lifecycle.catalog.SiblingRows.Entry;
import io.spg99.lifecycle.model.DatabaseView;
import io.spg99.lifecycle.model.IcuLocale;
import io.spg99.lifecycle.operation.Audit;
import io.spg99.lifecycle.operation.Caller;
import io.spg99.lifecycle.operation.NewDatabase;
import io.spg99.lifecycle.operation.SessionRules;
import io.spg99.lifecycle.operation.Target;
import io.spg99.lifecycle.sibling.TenantApi.Action;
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

    /** So many siblings fit into one message between nodes. */
    static final int PAGE = 500;

    private static final String TURNED_OFF = "The operator has turned off the management of databases by SQL.";
    private static final String USE_THE_API = "Use the API or 'spg99 db': POST /v2/tenants/{tenant}/dbs creates one.";

    private final SiblingContext context;
    private final RoleRequests roles;

    public SiblingStatements(SiblingContext context) {
        this.context = context;
        this.roles = new RoleRequests(context);
    }

    /** The result never fails. */
    public CompletionStage<SiblingAnswer> answer(SiblingRequest request, boolean repeated) {
        return CompletableFuture.completedStage(request)
                .thenCompose(same -> request.kind() == Kind.OPEN
                        ? request.has(SiblingRequest.AS_ROLE)
                                ? roles.visit(request, () -> open(request))
                                : open(request)
                        : context.rows()
                                .withId(request.caller())
                                .thenCompose(caller -> caller.map(found -> answer(request, found, repeated))
                                        .orElseGet(() -> withoutCaller(request))))
                .exceptionally(failure -> Refusal.of(failure).answer());
    }

    /** The system database is in no tenant. */
    private static CompletionStage<SiblingAnswer> withoutCaller(SiblingRequest request) {
        String text = "the current database belongs to no tenant";
        return CompletableFuture.completedStage(
                request.kind() == Kind.LIST
                        ? SiblingAnswer.notice(text, "")
                        : SiblingAnswer.error(Refusal.WRONG_STATE, text, ""));
    }

    /** Creates {@code postgres} or {@code template1}, if one of the tenant's databases allows the client's address. */
    private CompletionStage<SiblingAnswer> open(SiblingRequest request) {
        String name = request.database();
        if (!context.enabled()) {
            throw Refusal.unknown(name);
        }
        return context.rows().widest(request.caller()).thenCompose(found -> {
            SiblingRows.Widest widest = found.filter(all -> AddressRanges.parse(all.addresses())
                            .allowsAllOf(AddressRanges.parse(
                                    request.option("client").stream().toList())))
                    .orElseThrow(() -> Refusal.unknown(name));
            Audit audit = audit(new TenantApi.Audited(Action.CREATE, "first login", widest.tenant(), name, Map.of()));
            return Statement.done(context.api()
                    .operations()
                    .create(
                            new Caller.FirstLogin(widest, audit),
                            new NewDatabase(
                                    new Target(widest.tenant().name(), name),
                                    Map.of(),
                                    Optional.empty(),
                                    NewDatabase.Template.PLAIN,
                                    false)));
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
        Optional<String> role = request.option(SiblingRequest.AS_ROLE);
        Action action = request.kind() == Kind.CREATE
                ? Action.CREATE
                : request.kind() == Kind.DROP ? Action.DELETE : Action.CHANGE;
        Audit audit = audit(new TenantApi.Audited(
                action,
                "SQL in " + database.spec().name()
                        + role.map(name -> " as " + name).orElse(""),
                database.tenant(),
                request.database(),
                fields(request)));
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
        try {
            if (!context.enabled() && !setsOwnTemplateFlag(request, database)) {
                throw Refusal.denied(
                        action == Action.CREATE ? "create" : action == Action.DELETE ? "drop" : "alter",
                        TURNED_OFF,
                        USE_THE_API);
            }
            return new Statement(request, caller, context.api().operations())
                    .run()
                    .thenApply(answer ->
                            shared.get().isEmpty() ? answer : RoleRequests.notice(shared.get(), request.database()));
        } catch (Refusal beforeAnyOperation) {
            return audit.record(() -> CompletableFuture.failedStage(beforeAnyOperation));
        }
    }

    /** This concerns no other database, so the operator's switch does not cover it. */
    private static boolean setsOwnTemplateFlag(SiblingRequest request, Entry database) {
        return request.kind() == Kind.ALTER
                && request.database().equals(database.spec().name())
                && request.statementOptions().equals(Set.of("is_template"));
    }

    private Audit audit(TenantApi.Audited entry) {
        return new Audit() {
            @Override
            public <T> CompletionStage<T> record(Supplier<CompletionStage<T>> operation) {
                return context.api().record(entry, operation);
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
        Optional<String> alone = context.enabled() ? SessionRules.whyAlone(database) : Optional.of(TURNED_OFF);
        if (alone.isPresent()) {
            return CompletableFuture.completedStage(
                    SiblingAnswer.notice("the tenant's other databases are not listed", alone.get()));
        }
        Optional<String> name = request.option(SiblingRequest.AS_ROLE);
        if (name.isEmpty()) {
            return context.rows()
                    .page(database.spec(), request.database(), PAGE)
                    .thenCompose(page -> describe(page, owner -> true));
        }
        return context.catalog()
                .roles()
                .named(database.spec().databaseId(), name.get())
                .thenCompose(role -> role.isEmpty()
                        ? CompletableFuture.completedStage(SiblingAnswer.DONE)
                        : context.rows()
                                .page(database.spec(), role.get().id(), request.database(), PAGE)
                                .thenCompose(page -> describe(page, owner -> SessionRules.owns(role, owner))));
    }

    /** @param owns says whether the session has the rights of a database's owner */
    private CompletionStage<SiblingAnswer> describe(List<Entry> page, Predicate<Optional<SharedRole>> owns) {
        return context.catalog()
                .roles()
                .owners(page.stream().map(entry -> entry.spec().databaseId()).toList())
                .thenApply(owners -> SiblingAnswer.of(page.stream()
                        .map(entry -> {
                            Optional<SharedRole> owner =
                                    Optional.ofNullable(owners.get(entry.spec().databaseId()));
                            return sibling(entry, owner, owns.test(owner));
                        })
                        .toList()));
    }

    private static Sibling sibling(Entry entry, Optional<SharedRole> owner, boolean owned) {
        DatabaseView view = entry.view();
        return new Sibling(
                view.id(),
                entry.spec().name(),
                IcuLocale.of(view.more()),
                entry.attributes().template(),
                entry.attributes().allowsConnections(),
                owned && SessionRules.isManaged(entry),
                view.history().liveBytes().or(view::storageBytes).orElse(0L),
                owner.map(SharedRole::name));
    }
}
