package io.spg99.lifecycle.sibling;

import io.spg99.compute.sibling.SiblingAnswer;
import io.spg99.lifecycle.catalog.SiblingRows.Entry;
import io.spg99.lifecycle.database.DatabaseReply;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Drops, renames and changes a sibling that exists. */
final class Changes {

    /** PostgreSQL waits as long for the other sessions of a database to end. */
    private static final Duration CLIENTS_LIMIT = Duration.ofSeconds(5);

    private static final CompletionStage<SiblingAnswer> DONE = CompletableFuture.completedStage(SiblingAnswer.DONE);

    private final SiblingContext context;

    Changes(SiblingContext context) {
        this.context = context;
    }

    CompletionStage<SiblingAnswer> drop(Statement statement) {
        String name = statement.database();
        return find(statement, name).thenCompose(found -> {
            if (found.isPresent()) {
                String id = found.get().spec().databaseId();
                return context.catalog()
                        .repeatedDeletions()
                        .beforeDrop(statement.request().id(), id)
                        .thenCompose(meant -> meant.equals(id) ? drop(statement, found.get()) : DONE);
            }
            if (statement.repeated()) {
                return DONE;
            }
            if (!statement.request().has("if_exists")) {
                throw Refusal.unknown(name);
            }
            return CompletableFuture.completedStage(
                    SiblingAnswer.notice("database \"" + name + "\" does not exist, skipping", ""));
        });
    }

    private CompletionStage<SiblingAnswer> drop(Statement statement, Entry target) {
        CompletionStage<SiblingAnswer> begun =
                SiblingRules.isBeingDeleted(target) ? DONE : beginDeletion(statement, target);
        return begun.thenCompose(answer -> context.awaitDeleted(target)
                .thenCompose(done -> context.seenByAllGateways())
                .thenApply(seen -> answer));
    }

    private CompletionStage<SiblingAnswer> beginDeletion(Statement statement, Entry target) {
        SiblingRules.requireReachable(statement.caller(), target, "drop");
        SiblingRules.requireManaged(target, "drop");
        SiblingRules.requireUnprotected(target, "drop");
        if (target.attributes().template()) {
            throw new Refusal(
                    "42809", "cannot drop a template database", "Use ALTER DATABASE ... IS_TEMPLATE false first.");
        }
        String id = target.spec().databaseId();
        boolean force = statement.request().has("force");
        return SiblingContext.poll(
                        () -> context.databases().drop(id, force),
                        reply -> reply instanceof DatabaseReply.Accepted || reply instanceof DatabaseReply.NotFound,
                        CLIENTS_LIMIT)
                .thenCompose(reply -> switch (reply) {
                    case DatabaseReply.Conflict clients ->
                        throw Refusal.inUse(statement.database(), "Close its sessions, or add WITH (FORCE).");
                    case DatabaseReply.NotFound gone -> DONE;
                    default ->
                        context.accepted(statement.database(), reply).thenApply(done -> howLongKept(target, reply));
                });
    }

    private static SiblingAnswer howLongKept(Entry target, DatabaseReply reply) {
        Optional<Instant> purgeAt = reply instanceof DatabaseReply.Accepted accepted
                ? accepted.view().history().purgeAt()
                : Optional.empty();
        return SiblingAnswer.notice(
                "database \"%s\" %s"
                        .formatted(
                                target.spec().name(),
                                purgeAt.map(time -> "can be undeleted until " + time.truncatedTo(ChronoUnit.SECONDS))
                                        .orElse("cannot be undeleted")),
                "");
    }

    CompletionStage<SiblingAnswer> rename(Statement statement) {
        String name = statement.request().option("to").orElseThrow();
        SiblingRules.requireNewName(name);
        return find(statement, statement.database())
                .thenCombine(find(statement, name), (old, taken) -> {
                    if (statement.repeated() && old.isEmpty() && taken.isPresent()) {
                        return DONE;
                    }
                    Entry target = require(statement, old, "rename");
                    if (taken.isPresent()) {
                        throw Refusal.duplicate(name);
                    }
                    return rename(target, name);
                })
                .thenCompose(stage -> stage);
    }

    private CompletionStage<SiblingAnswer> rename(Entry target, String name) {
        SiblingRules.requireManaged(target, "rename");
        SiblingRules.requireUnprotected(target, "rename");
        String old = target.spec().name();
        // A plan does not count these, so each rename would give the account one more database.
        if (SiblingRules.isStandardName(old)) {
            throw Refusal.denied("rename", "Tools expect a database named \"" + old + "\".", "Copy it instead.");
        }
        return SiblingContext.poll(() -> hasClients(target), clients -> !clients, CLIENTS_LIMIT)
                .thenCompose(clients -> {
                    if (clients) {
                        throw Refusal.inUse(old, "Close its sessions first.");
                    }
                    return context.api().rename(target.row(), name);
                })
                .thenCompose(done -> DONE);
    }

    CompletionStage<SiblingAnswer> alter(Statement statement) {
        DatabaseOptions options = DatabaseOptions.ofAlter(statement.request());
        return target(statement, "alter").thenCompose(target -> {
            if (!options.allowsConnections().orElse(true)) {
                SiblingRules.requireManaged(target, "close");
            }
            if (!options.allowsConnections().orElse(true)
                    || options.connectionLimit().equals(Optional.of(0))) {
                SiblingRules.requireUnprotected(target, "close");
            }
            // The limit comes first, because it needs a connection.
            CompletionStage<?> limited = options.connectionLimit().isEmpty()
                    ? DONE
                    : execute(
                            statement,
                            target,
                            "ALTER DATABASE \"%s\" CONNECTION LIMIT %d"
                                    .formatted(
                                            target.spec().name(),
                                            options.connectionLimit().get()));
            return limited.thenCompose(done -> context.api().requireUpgraded())
                    .thenCompose(done -> context.rows()
                            .change(target.spec().databaseId(), options.isTemplate(), options.allowsConnections()))
                    .thenCompose(done -> options.allowsConnections().isPresent()
                            ? context.seenByAllGateways().thenCompose(seen -> DONE)
                            : DONE);
        });
    }

    CompletionStage<SiblingAnswer> run(Statement statement) {
        String sql = statement.request().option("sql").orElseThrow();
        return target(statement, "alter").thenCompose(target -> execute(statement, target, sql));
    }

    private CompletionStage<SiblingAnswer> execute(Statement statement, Entry target, String sql) {
        return context.api()
                .execute(statement.tenant(), target.spec().name(), target.addresses(), sql)
                .thenCompose(done -> DONE);
    }

    CompletionStage<SiblingAnswer> disconnect(Statement statement) {
        String action = "end the sessions of";
        return target(statement, action).thenCompose(target -> {
            SiblingRules.requireManaged(target, action);
            return hasClients(target).thenCompose(clients -> clients ? disconnect(target) : DONE);
        });
    }

    private CompletionStage<SiblingAnswer> disconnect(Entry target) {
        return SiblingContext.poll(
                        () -> context.databases().disconnect(target.spec().databaseId()),
                        reply -> !(reply instanceof DatabaseReply.Unavailable),
                        CLIENTS_LIMIT)
                .thenCompose(reply -> context.accepted(target.spec().name(), reply))
                .thenCompose(done -> DONE);
    }

    private CompletionStage<Boolean> hasClients(Entry database) {
        return context.databases()
                .describe(database.spec().databaseId())
                .thenApply(reply -> reply instanceof DatabaseReply.Described described
                        && described.view().activeConnections() > 0);
    }

    private CompletionStage<Entry> target(Statement statement, String action) {
        return find(statement, statement.database()).thenApply(found -> require(statement, found, action));
    }

    private static Entry require(Statement statement, Optional<Entry> found, String action) {
        Entry target = found.filter(entry -> !SiblingRules.isBeingDeleted(entry))
                .orElseThrow(() -> Refusal.unknown(statement.database()));
        SiblingRules.requireReachable(statement.caller(), target, action);
        return target;
    }

    private CompletionStage<Optional<Entry>> find(Statement statement, String name) {
        return context.rows().named(statement.tenant().id(), name);
    }
}
