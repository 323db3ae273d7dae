package io.spg99.control.sibling;

import io.spg99.compute.sibling.SiblingAnswer;
import io.spg99.compute.sibling.SiblingRequest;
import io.spg99.control.operation.AppliedChange;
import io.spg99.control.operation.ChangeRequest;
import io.spg99.control.operation.DatabaseOperations;
import io.spg99.control.operation.NewDatabase;
import io.spg99.control.rule.Caller;
import io.spg99.control.rule.DatabaseTarget;
import io.spg99.lifecycle.model.Loss;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Parses one request of a session into an operation, and prints that operation's result. */
record SiblingStatement(SiblingRequest request, Caller.Session caller, DatabaseOperations operations) {

    /** @throws StatementRefusal if an option is invalid or unsupported */
    CompletionStage<SiblingAnswer> run() {
        DatabaseTarget target = new DatabaseTarget(caller.tenant().name(), request.database());
        return switch (request.kind()) {
            case CREATE -> {
                DatabaseOptions options = DatabaseOptions.ofCreate(request);
                yield operations
                        .create(caller, newDatabase(target, options))
                        .thenApply(created -> options.locale()
                                .notice()
                                .or(() -> created.applied().losses().stream()
                                        .findFirst()
                                        .map(Loss::message))
                                .map(text -> SiblingAnswer.notice(text, ""))
                                .orElse(SiblingAnswer.DONE));
            }
            case DROP ->
                operations
                        .delete(
                                caller,
                                new DatabaseOperations.Delete(
                                        target, request.has("force"), false, request.has("if_exists")))
                        .thenApply(this::dropped);
            case RENAME ->
                done(operations.rename(
                        caller,
                        new DatabaseOperations.Rename(
                                target, request.option("to").orElseThrow(), false)));
            case ALTER -> {
                DatabaseOptions options = DatabaseOptions.ofAlter(request);
                yield done(operations.change(
                        caller,
                        new ChangeRequest.Flags(
                                target, options.isTemplate(), options.allowsConnections(), options.connectionLimit())));
            }
            case RUN -> {
                Optional<String> check = request.option(SiblingRequest.CHECK);
                ChangeRequest.Statement statement = new ChangeRequest.Statement(
                        target, check.or(() -> request.option("sql")).orElseThrow(), request.grantees());
                yield done(
                        operations.change(caller, check.isPresent() ? new ChangeRequest.Trial(statement) : statement));
            }
            case DISCONNECT -> done(operations.change(caller, new ChangeRequest.Disconnect(target)));
            case LIST, OPEN, ROLE, LIST_ROLES, LIST_CLIENTS ->
                throw new IllegalStateException("this request is no operation: kind=" + request.kind());
        };
    }

    private NewDatabase newDatabase(DatabaseTarget target, DatabaseOptions options) {
        return new NewDatabase(
                target,
                options.locale().settings(),
                Optional.empty(),
                new NewDatabase.Template(
                        options.template(),
                        request.option("owner"),
                        options.isTemplate().orElse(false),
                        options.allowsConnections().orElse(true)),
                false);
    }

    static CompletionStage<SiblingAnswer> done(CompletionStage<?> operation) {
        return operation.thenApply(result -> SiblingAnswer.DONE);
    }

    private SiblingAnswer dropped(Optional<AppliedChange> deleted) {
        if (deleted.isEmpty() && caller.repeated()) {
            return SiblingAnswer.DONE;
        }
        String outcome = deleted.map(applied -> applied.view()
                        .history()
                        .purgeAt()
                        .map(time -> "can be undeleted until " + time.truncatedTo(ChronoUnit.SECONDS))
                        .orElse("cannot be undeleted"))
                .orElse("does not exist, skipping");
        return SiblingAnswer.notice("database \"" + request.database() + "\" " + outcome, "");
    }
}
