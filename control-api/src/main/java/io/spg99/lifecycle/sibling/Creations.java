package io.spg99.lifecycle.sibling;

import io.spg99.compute.sibling.SiblingAnswer;
import io.spg99.compute.sibling.SiblingRequest;
import io.spg99.gateway.login.AddressRanges;
import io.spg99.lifecycle.catalog.CatalogConflict;
import io.spg99.lifecycle.catalog.SiblingRows;
import io.spg99.lifecycle.catalog.SiblingRows.Attributes;
import io.spg99.lifecycle.catalog.SiblingRows.Entry;
import io.spg99.lifecycle.catalog.SiblingRows.Widest;
import io.spg99.lifecycle.catalog.Tenant;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.LimitKind;
import io.spg99.lifecycle.model.Limits;
import io.spg99.settings.DatabaseSetting;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;

/**
 * Creates databases for {@code CREATE DATABASE}, and for the first login to a maintenance database. The database exists
 * once its row is in the catalog, because the reconciler completes a creation whose node has died.
 */
final class Creations {

    /** A copy first replays its template's newest WAL. The session's own wait ends a little later. */
    private static final Duration CREATION_LIMIT = Duration.ofMinutes(9);

    /** What a new database gets. */
    private record Plan(
            Tenant tenant,
            String name,
            Map<String, Object> settings,
            List<String> addresses,
            Attributes attributes,
            Optional<Entry> template) {}

    private final SiblingContext context;

    Creations(SiblingContext context) {
        this.context = context;
    }

    CompletionStage<SiblingAnswer> create(Statement statement) {
        DatabaseOptions options =
                DatabaseOptions.ofCreate(statement.request(), statement.tenant().pgUser());
        SiblingRules.requireNewName(statement.database());
        return template(statement, options.template())
                .thenCompose(template -> unlessItExists(plan(statement, options, template)))
                .thenApply(done -> SiblingAnswer.DONE);
    }

    /** Returns empty for an empty database. A maintenance database is empty until its first login. */
    private CompletionStage<Optional<Entry>> template(Statement statement, Optional<String> named) {
        String name = named.orElse(SiblingRules.DEFAULT_TEMPLATE);
        return context.rows().named(statement.tenant().id(), name).thenApply(found -> {
            Optional<Entry> template = found.filter(entry -> !SiblingRules.isBeingDeleted(entry));
            if (template.isEmpty() && !SiblingRules.isStandardName(name)) {
                throw new Refusal(Refusal.UNKNOWN_DATABASE, "template database \"" + name + "\" does not exist", "");
            }
            return template;
        });
    }

    private static Plan plan(Statement statement, DatabaseOptions options, Optional<Entry> template) {
        Entry caller = statement.caller();
        template.ifPresent(source -> {
            SiblingRules.requireReachable(caller, source, "copy");
            SiblingRules.requireLocaleOf(source, options.locale());
        });
        Map<String, Object> settings = settings(SiblingRules.lower(
                caller.view().limits(),
                template.map(source -> source.view().limits()).orElse(Limits.NONE)));
        settings.put(DatabaseSetting.SQL_MANAGED.field(), true);
        options.locale().ifPresent(locale -> settings.put(DatabaseSetting.LOCALE.field(), locale));
        Attributes attributes = new Attributes(
                Optional.of(statement.request().id()),
                options.isTemplate().orElse(false),
                options.allowsConnections().orElse(true));
        return new Plan(statement.tenant(), statement.database(), settings, caller.addresses(), attributes, template);
    }

    private static Map<String, Object> settings(Limits limits) {
        Map<String, Object> settings = new HashMap<>();
        for (LimitKind kind : LimitKind.values()) {
            settings.put(kind.field(), kind.format(limits));
        }
        return settings;
    }

    /**
     * Creates {@code postgres} or {@code template1}. It allows what any of the tenant's databases allows, so that it
     * gives a client with the tenant's password nothing that this client did not have.
     */
    CompletionStage<SiblingAnswer> open(SiblingRequest request) {
        String name = request.database();
        if (!context.enabled() || !SiblingRows.MAINTENANCE.contains(name)) {
            throw Refusal.unknown(name);
        }
        return context.rows().widest(request.caller()).thenCompose(found -> {
            Widest widest = found.filter(all -> AddressRanges.parse(all.addresses())
                            .allowsAllOf(AddressRanges.parse(
                                    request.option("client").stream().toList())))
                    .orElseThrow(() -> Refusal.unknown(name));
            Plan plan = new Plan(
                    widest.tenant(),
                    name,
                    settings(SiblingRules.lower(widest.limits(), context.api().defaultLimits())),
                    widest.addresses(),
                    // Several clients may log in at once, and each of them completes the same creation.
                    new Attributes(Optional.of("login"), name.equals(SiblingRules.DEFAULT_TEMPLATE), true),
                    Optional.empty());
            return context.api()
                    .record(
                            new TenantApi.Audited(
                                    TenantApi.Action.CREATE, "first login", plan.tenant(), name, Map.of()),
                            () -> context.api().requireUpgraded().thenCompose(done -> unlessItExists(plan)))
                    .thenApply(done -> SiblingAnswer.DONE);
        });
    }

    private CompletionStage<Void> unlessItExists(Plan plan) {
        return context.rows().named(plan.tenant().id(), plan.name()).thenCompose(found -> {
            if (found.isEmpty()) {
                return add(plan);
            }
            return SiblingRules.isBeingDeleted(found.get())
                    ? context.awaitDeleted(found.get()).thenCompose(done -> add(plan))
                    : completeIfOwn(plan, found.get());
        });
    }

    private CompletionStage<Void> add(Plan plan) {
        return context.api()
                .plan(
                        plan.tenant(),
                        plan.name(),
                        plan.settings(),
                        plan.template().map(Entry::row))
                .thenCompose(spec -> context.catalog()
                        .databases()
                        .addForSql(spec, plan.addresses(), plan.attributes())
                        .handle((added, failure) -> failure == null ? complete(spec) : afterFailedAdd(plan, failure))
                        .thenCompose(stage -> stage));
    }

    /** Another request may have taken the name meanwhile. */
    private CompletionStage<Void> afterFailedAdd(Plan plan, Throwable failure) {
        if (!(failure.getCause() instanceof CatalogConflict)) {
            return CompletableFuture.failedStage(failure);
        }
        return context.rows()
                .named(plan.tenant().id(), plan.name())
                .thenCompose(found ->
                        found.isPresent() ? completeIfOwn(plan, found.get()) : CompletableFuture.failedStage(failure));
    }

    private CompletionStage<Void> completeIfOwn(Plan plan, Entry existing) {
        if (!existing.attributes().createdBy().equals(plan.attributes().createdBy())) {
            throw Refusal.duplicate(plan.name());
        }
        return complete(existing.spec());
    }

    private CompletionStage<Void> complete(DatabaseSpec spec) {
        CompletionStage<?> visible = context.seenByAllGateways();
        return SiblingContext.poll(
                        () -> ask(spec), reply -> !(reply instanceof DatabaseReply.Unavailable), CREATION_LIMIT)
                .thenCompose(reply -> context.accepted(spec.name(), reply))
                .thenAcceptBoth(visible, (created, seen) -> {});
    }

    private CompletionStage<DatabaseReply> ask(DatabaseSpec spec) {
        return context.databases()
                .create(spec)
                .exceptionallyCompose(
                        failure -> failure instanceof TimeoutException || failure.getCause() instanceof TimeoutException
                                ? CompletableFuture.completedStage(new DatabaseReply.Unavailable(
                                        "database \"" + spec.name() + "\" is still being created"))
                                : CompletableFuture.failedStage(failure));
    }
}
