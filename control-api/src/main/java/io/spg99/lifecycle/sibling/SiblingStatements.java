package io.spg99.lifecycle.sibling;

import io.spg99.compute.sibling.SiblingAnswer;
import io.spg99.compute.sibling.SiblingAnswer.Sibling;
import io.spg99.compute.sibling.SiblingRequest;
import io.spg99.compute.sibling.SiblingRequest.Kind;
import io.spg99.lifecycle.catalog.SiblingRows.Entry;
import io.spg99.lifecycle.model.DatabaseView;
import io.spg99.lifecycle.sibling.TenantApi.Action;
import io.spg99.settings.DatabaseSetting;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Finds the database that has made a request, checks that it may ask, and passes the request to its handler. */
public final class SiblingStatements {

    /** So many siblings fit into one message between nodes. */
    static final int PAGE = 500;

    private static final String USE_ANOTHER = "Connect to the database \"postgres\" with the tenant's password.";
    private static final String USE_THE_API = "Use the API or 'spg99 db': POST /v2/tenants/{tenant}/dbs creates one.";

    private final SiblingContext context;
    private final Creations creations;
    private final Changes changes;

    public SiblingStatements(SiblingContext context) {
        this.context = context;
        this.creations = new Creations(context);
        this.changes = new Changes(context);
    }

    /** The result never fails. */
    public CompletionStage<SiblingAnswer> answer(SiblingRequest request, boolean repeated) {
        return CompletableFuture.completedStage(request)
                .thenCompose(same -> request.kind() == Kind.OPEN
                        ? creations.open(request)
                        : context.rows()
                                .withId(request.caller())
                                .thenCompose(
                                        caller -> caller.map(found -> answer(new Statement(request, found, repeated)))
                                                .orElseGet(() -> withoutCaller(request))))
                .exceptionally(failure -> context.api().explain(failure).answer());
    }

    /** The system database is in no tenant. */
    private static CompletionStage<SiblingAnswer> withoutCaller(SiblingRequest request) {
        String text = "the current database belongs to no tenant";
        return CompletableFuture.completedStage(
                request.kind() == Kind.LIST
                        ? SiblingAnswer.notice(text, "")
                        : SiblingAnswer.error(Refusal.WRONG_STATE, text, ""));
    }

    private CompletionStage<SiblingAnswer> answer(Statement statement) {
        return switch (statement.request().kind()) {
            case LIST -> list(statement);
            case CREATE -> audited(statement, Action.CREATE, creations::create);
            case DROP -> audited(statement, Action.DELETE, changes::drop);
            case RENAME -> audited(statement, Action.CHANGE, changes::rename);
            case ALTER -> audited(statement, Action.CHANGE, changes::alter);
            case RUN -> audited(statement, Action.CHANGE, changes::run);
            case DISCONNECT -> audited(statement, Action.CHANGE, changes::disconnect);
            case OPEN -> throw new IllegalStateException("a login has no calling database");
        };
    }

    private CompletionStage<SiblingAnswer> audited(
            Statement statement, Action action, Function<Statement, CompletionStage<SiblingAnswer>> handler) {
        return context.api().record(statement.audited(action, fields(statement.request())), () -> {
            SiblingRules.whyAlone(statement.caller(), context.enabled())
                    .filter(reason -> !statement.setsOwnTemplateFlag())
                    .ifPresent(reason -> {
                        throw Refusal.denied(
                                switch (action) {
                                    case CREATE -> "create";
                                    case CHANGE -> "alter";
                                    case DELETE -> "drop";
                                },
                                reason,
                                context.enabled() ? USE_ANOTHER : USE_THE_API);
                    });
            return handler.apply(statement);
        });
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

    private CompletionStage<SiblingAnswer> list(Statement statement) {
        Optional<String> alone = SiblingRules.whyAlone(statement.caller(), context.enabled());
        if (alone.isPresent()) {
            return CompletableFuture.completedStage(
                    SiblingAnswer.notice("the tenant's other databases are not listed", alone.get()));
        }
        return context.rows()
                .page(statement.caller().spec(), statement.database(), PAGE)
                .thenApply(page -> SiblingAnswer.of(
                        page.stream().map(SiblingStatements::sibling).toList()));
    }

    private static Sibling sibling(Entry entry) {
        DatabaseView view = entry.view();
        return new Sibling(
                view.id(),
                entry.spec().name(),
                Optional.of(SiblingRules.localeOf(entry))
                        .filter(locale -> !locale.equals(DatabaseSetting.LOCALE.defaultValue())),
                entry.attributes().template(),
                entry.attributes().allowsConnections(),
                SiblingRules.isManaged(entry),
                view.history().liveBytes().or(view::storageBytes).orElse(0L));
    }
}
