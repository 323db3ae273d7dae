package io.spg99.control.audit;

import static java.util.concurrent.CompletableFuture.completedStage;
import static java.util.concurrent.CompletableFuture.failedStage;

import io.spg99.base.time.ClusterClock;
import io.spg99.catalog.access.KeyScope;
import io.spg99.catalog.access.Person;
import io.spg99.catalog.access.TemporaryLoginRows;
import io.spg99.catalog.access.TemporaryLoginRows.Holder;
import io.spg99.catalog.record.AuditEntry;
import io.spg99.catalog.record.AuditEntry.Field;
import io.spg99.control.http.ApiError;
import io.spg99.control.operation.Renamed;
import io.spg99.control.rule.Refused;
import io.spg99.control.sibling.StatementRefusal;
import io.spg99.control.sibling.TenantApi.Action;
import io.spg99.control.sibling.TenantApi.Audited;
import io.spg99.lifecycle.model.ApiJson;
import io.spg99.lifecycle.model.ObjectName;
import io.spg99.lifecycle.view.Operation;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.http.javadsl.model.StatusCodes;

/** Records the statements of SQL in the audit log and among the events, with the API's names and statuses. */
public record StatementLog(AuditRecorder audit, OperationLog events, TemporaryLoginRows logins) {

    /** The stage fails with a {@link StatementRefusal}. */
    public <T> CompletionStage<T> record(Audited statement, Supplier<CompletionStage<T>> work) {
        // The holder is looked up first, because the login may end during the work. The entry has its ID in any case.
        return statement
                .login()
                .map(login -> logins.holder(login.database(), login.id()).exceptionally(_ -> Optional.empty()))
                .orElseGet(() -> completedStage(Optional.empty()))
                .thenCompose(holder -> record(statement, holder, work));
    }

    private <T> CompletionStage<T> record(
            Audited statement, Optional<Holder> holder, Supplier<CompletionStage<T>> work) {
        return work.get()
                .<CompletionStage<T>>handle((result, failure) -> {
                    if (failure == null) {
                        Optional<Renamed> renamed =
                                result instanceof Renamed done ? Optional.of(done) : Optional.empty();
                        events.add(new Operation(
                                ClusterClock.now(),
                                Operation.KIND,
                                action(statement),
                                Optional.of(statement.tenant().name()),
                                database(statement),
                                holder.map(known ->
                                                known.person().map(Person::name).orElse(known.keyName()))
                                        .orElse(statement.actor()),
                                "sql",
                                changes(renamed),
                                Optional.empty(),
                                Optional.empty(),
                                List.of(),
                                renamed.map(Renamed::databaseId)));
                        return audit.store(entry(statement, holder, Optional.empty(), renamed), false)
                                .thenApply(stored -> result);
                    }
                    Throwable cause = Refused.cause(failure);
                    if (cause instanceof StatementRefusal || cause instanceof SQLException) {
                        StatementRefusal refusal = StatementRefusal.of(cause);
                        return refused(
                                statement,
                                holder,
                                refusal.sqlState().equals(StatementRefusal.UNAVAILABLE)
                                        ? ApiError.unavailable("")
                                        : ApiError.badRequest(""),
                                refusal);
                    }
                    Refused refused = Refused.from(cause);
                    return refused(statement, holder, ApiError.of(refused), StatementRefusal.of(refused));
                })
                .thenCompose(Function.identity());
    }

    private <T> CompletionStage<T> refused(
            Audited statement, Optional<Holder> holder, ApiError error, StatementRefusal refusal) {
        return audit.store(entry(statement, holder, Optional.of(error), Optional.empty()), false)
                .thenCompose(stored -> failedStage(refusal));
    }

    private static List<Operation.Change> changes(Optional<Renamed> renamed) {
        return renamed.map(Renamed::changes).orElse(List.of());
    }

    private static AuditEntry entry(
            Audited statement, Optional<Holder> holder, Optional<ApiError> error, Optional<Renamed> renamed) {
        Map<String, Object> fields = new LinkedHashMap<>(statement.fields());
        renamed.ifPresent(done -> fields.put("id", done.databaseId()));
        List<Field> recorded = new ArrayList<>(AuditFields.of(ApiJson.MAPPER.valueToTree(fields), error.isEmpty()));
        statement.login().ifPresent(login -> recorded.add(new Field("login", Optional.of(login.id()))));
        holder.ifPresent(_ -> recorded.add(new Field("session", Optional.of(statement.actor()))));
        int status = error.map(ApiError::status)
                .orElse(statement.action() == Action.CREATE ? StatusCodes.CREATED : StatusCodes.OK)
                .intValue();
        String result = error.isEmpty()
                ? AuditEntry.OK
                : status >= StatusCodes.INTERNAL_SERVER_ERROR.intValue() ? AuditEntry.FAILED : AuditEntry.REFUSED;
        return new AuditEntry(
                KeyScope.TENANT,
                false,
                Optional.of(statement.tenant().id()),
                Optional.of(statement.tenant().name()),
                new AuditEntry.Body(
                                Optional.of(holder.map(Holder::keyId).orElse("sql")),
                                Optional.of(holder.map(known -> AuditFields.clean(known.keyName()))
                                        .orElse(statement.actor())),
                                "sql",
                                Optional.empty(),
                                Optional.empty(),
                                action(statement),
                                database(statement).filter(name -> status != StatusCodes.NOT_FOUND.intValue()),
                                Optional.empty(),
                                recorded,
                                changes(renamed),
                                result,
                                status,
                                error.map(ApiError::error),
                                Optional.empty(),
                                Optional.empty(),
                                Optional.empty(),
                                Optional.empty())
                        .by(holder.flatMap(Holder::person)),
                List.of());
    }

    /** A name that no database can have is not recorded, because it may be a pasted secret. */
    private static Optional<String> database(Audited statement) {
        return Optional.of(statement.database()).filter(ObjectName::isValid).map(AuditFields::clean);
    }

    private static String action(Audited statement) {
        return statement.action().name().toLowerCase(Locale.ROOT) + "Database";
    }
}
