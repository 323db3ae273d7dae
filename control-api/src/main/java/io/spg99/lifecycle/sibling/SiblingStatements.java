package io.spg99.lifecycle.sibling;

import io.spg99.compute.sibling.SiblingAnswer;
import io.spg99.compute.sibling.SiblingAnswer.Sibling;
import io.spg99.compute.sibling.SiblingRequest;
import io.spg99.compute.sibling.SiblingRequest.Kind;
import io.spg99.gateway.login.AddressRanges;
import io.spg99.lifecycle.catalog.SiblingRows;
import io.spg99.lifecycle.catalog.SiblingRows.Entry;
import io.spg99.lifecycle.model.DatabaseView;
import io.spg99.lifecycle.operation.Audit;
import io.spg99.lifecycle.operation.Caller;
import io.spg99.lifecycle.operation.NewDatabase;
import io.spg99.lifecycle.operation.SessionRules;
import io.spg99.lifecycle.operation.Target;
import io.spg99.lifecycle.sibling.TenantApi.Action;
import io.spg99.settings.DatabaseSetting;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** Finds the database that has made a request, and runs the request as an operation of that database's session. */
public final class SiblingStatements {

    /** So many siblings fit into one message between nodes. */
    static final int PAGE = 500;

    private static final String TURNED_OFF = "The operator has turned off the management of databases by SQL.";
    private static final String USE_THE_API = "Use the API or 'spg99 db': POST /v2/tenants/{tenant}/dbs creates one.";

    private final SiblingContext context;

    public SiblingStatements(SiblingContext context) {
        this.context = context;
    }

    /** The result never fails. */
    public CompletionStage<SiblingAnswer> answer(SiblingRequest request, boolean repeated) {
        return CompletableFuture.completedStage(request)
                .thenCompose(same -> request.kind() == Kind.OPEN
                        ? open(request)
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
                                    new NewDatabase.Template(Optional.empty(), false, true),
                                    false)));
        });
    }

    private CompletionStage<SiblingAnswer> answer(SiblingRequest request, Entry database, boolean repeated) {
        if (request.kind() == Kind.LIST) {
            return list(request, database);
        }
        Action action = request.kind() == Kind.CREATE
                ? Action.CREATE
                : request.kind() == Kind.DROP ? Action.DELETE : Action.CHANGE;
        Audit audit = audit(new TenantApi.Audited(
                action, "SQL in " + database.spec().name(), database.tenant(), request.database(), fields(request)));
        // The server's library has refused every role but the tenant's user.
        Caller.Session caller = new Caller.Session(database, database.spec().roleName(), request.id(), repeated, audit);
        try {
            if (!context.enabled() && !setsOwnTemplateFlag(request, database)) {
                throw Refusal.denied(
                        action == Action.CREATE ? "create" : action == Action.DELETE ? "drop" : "alter",
                        TURNED_OFF,
                        USE_THE_API);
            }
            return new Statement(request, caller, context.api().operations()).run();
        } catch (Refusal beforeAnyOperation) {
            return audit.record(() -> CompletableFuture.failedStage(beforeAnyOperation));
        }
    }

    /** This concerns no other database, so the operator's switch does not cover it. */
    private static boolean setsOwnTemplateFlag(SiblingRequest request, Entry database) {
        return request.kind() == Kind.ALTER
                && request.database().equals(database.spec().name())
                && request.options().keySet().equals(Set.of("is_template"));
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
        return context.rows()
                .page(database.spec(), request.database(), PAGE)
                .thenApply(page -> SiblingAnswer.of(
                        page.stream().map(SiblingStatements::sibling).toList()));
    }

    private static Sibling sibling(Entry entry) {
        DatabaseView view = entry.view();
        return new Sibling(
                view.id(),
                entry.spec().name(),
                Optional.of(SessionRules.localeOf(entry))
                        .filter(locale -> !locale.equals(DatabaseSetting.LOCALE.defaultValue())),
                entry.attributes().template(),
                entry.attributes().allowsConnections(),
                SessionRules.isManaged(entry),
                view.history().liveBytes().or(view::storageBytes).orElse(0L));
    }
}
