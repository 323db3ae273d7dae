package io.spg99.control.operation;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.catalog.database.DatabaseRow;
import io.spg99.catalog.database.DeletedRows;
import io.spg99.catalog.database.JobRows;
import io.spg99.catalog.secret.Secrets;
import io.spg99.catalog.tenant.Tenant;
import io.spg99.catalog.tenant.TenantRows;
import io.spg99.control.group.GroupPlacement;
import io.spg99.control.operation.NewDatabase.Created;
import io.spg99.control.rule.Caller;
import io.spg99.control.rule.SessionRules;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.setting.JobSetting;
import io.spg99.settings.DatabaseSetting;
import io.spg99.settings.SortOrder;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Decides what a new database gets, whether the API or a statement asks for it. It stores nothing. */
record DatabasePlanner(
        Function<Caller, SettingRules> rulesOf,
        BuildRules builds,
        GroupPlacement placement,
        Secrets secrets,
        KeptLimit keptLimit,
        TenantRows tenants,
        DeletedRows deletedRows,
        JobRows jobs) {

    /** A database that is not stored yet. */
    record Planned(DatabaseSpec spec, List<String> addresses) {

        Planned on(Optional<String> build) {
            return new Planned(spec.withBuild(build), addresses);
        }
    }

    CompletionStage<Planned> planEmpty(Caller caller, Tenant tenant, NewDatabase request) {
        return plan(caller, tenant, request, Optional.empty())
                .thenCompose(
                        planned -> builds.forEmpty(caller, request.postgres()).thenApply(planned::on));
    }

    /** Checks the settings and chooses the Safekeeper group. */
    CompletionStage<Planned> plan(Caller caller, Tenant tenant, NewDatabase request, Optional<DatabaseRow> parent) {
        SettingRules rules = rulesOf.apply(caller);
        String name = request.target().database();
        return keptLimit
                .requireRoom(deletedRows, tenant, name)
                .thenCompose(room -> parent.map(row -> rules.forBranch(request.settings(), row.shown()))
                        .orElseGet(() -> withDefaultLocale(caller, tenant, request)
                                .thenCompose(bringsData(request) ? rules::forCopy : rules::forNew)))
                .thenCompose(initial -> request.group()
                        .map(placement::require)
                        .orElseGet(placement::forNewDatabase)
                        .thenApply(group -> {
                            DatabaseSpec spec = initial.spec(secrets, tenant, name);
                            return new Planned(
                                    spec.withTimeline(spec.timeline().in(group).value()), initial.addresses());
                        }));
    }

    /**
     * A test database should sort like the application's. So without a default of the tenant, a statement passes on the
     * locale of its own database. An import and an adopted timeline have the order of their data.
     */
    CompletionStage<Map<DatabaseSetting, String>> withDefaultLocale(Caller caller, Tenant tenant, NewDatabase request) {
        if (bringsData(request) || request.settings().containsKey(DatabaseSetting.LOCALE)) {
            return completedStage(request.settings());
        }
        Optional<String> ofSession = caller instanceof Caller.Session session
                ? Optional.of(SessionRules.localeOf(session.database()))
                        .filter(locale -> !locale.equals(SortOrder.CODE_POINTS))
                : Optional.empty();
        return tenants.locales(List.of(tenant.id())).thenApply(locales -> {
            Map<DatabaseSetting, String> settings = new EnumMap<>(DatabaseSetting.class);
            settings.putAll(request.settings());
            Optional.ofNullable(locales.get(tenant.id()))
                    .or(() -> ofSession)
                    .ifPresent(locale -> settings.put(DatabaseSetting.LOCALE, locale));
            return settings;
        });
    }

    private static boolean bringsData(NewDatabase request) {
        return request.contents() instanceof NewDatabase.Adopted
                || (request.contents() instanceof NewDatabase.Empty empty
                        && empty.importSource().isPresent());
    }

    /** Says so if the source of a new copy has jobs, and they do not run in the copy. */
    CompletionStage<Created> withStoppedJobs(Created made) {
        DatabaseSpec spec = made.spec();
        if (spec.from().isEmpty() || JobSetting.isOn(spec.tunables().more())) {
            return completedStage(made);
        }
        return jobs.hasAny(List.of(spec.from().get().source().databaseId()))
                .thenApply(has -> has
                        ? new Created(
                                spec, made.applied().losing(List.of(JobSetting.loss(spec.tenant(), spec.name()))), true)
                        : made);
    }

    /** Returns why the tenant's deleted databases leave no room for a new one, if that is so. */
    CompletionStage<Optional<String>> whyNoRoom(Tenant tenant) {
        return keptLimit.whyNoRoom(deletedRows, tenant);
    }
}
