package io.spg99.lifecycle.operation;

import io.spg99.lifecycle.catalog.DatabaseRow;
import io.spg99.lifecycle.catalog.Feature;
import io.spg99.lifecycle.catalog.Tenant;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.Limits;
import io.spg99.settings.DatabaseSetting;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * The steps behind the deprecated methods of {@code TenantApi}. Their caller checks the rights and records the outcome.
 *
 * @deprecated use {@link DatabaseOperations}
 */
@Deprecated
public final class UncheckedSteps {

    private final OperationServices services;

    UncheckedSteps(OperationServices services) {
        this.services = services;
    }

    public Limits defaultLimits() {
        return services.defaultLimits();
    }

    /**
     * Describes a new database without storing anything. With a template, it is a branch at this moment.
     *
     * @param settings by their names in the API; the others get their defaults, or the template's values
     */
    public CompletionStage<DatabaseSpec> plan(
            Tenant tenant, String name, Map<String, ?> settings, Optional<DatabaseRow> template) {
        Map<DatabaseSetting, String> values = new EnumMap<>(DatabaseSetting.class);
        for (DatabaseSetting setting : DatabaseSetting.ALL) {
            Object value = settings.get(setting.field());
            if (value != null) {
                values.put(setting, parse(setting, value));
            }
        }
        SettingRules rules = new SettingRules(services, Optional.empty());
        return template.map(row -> rules.forBranch(values, row.shown()))
                .orElseGet(() -> rules.forNew(values))
                .thenApply(initial -> initial.spec(services.secrets(), tenant, name))
                .thenCompose(spec -> services.placement()
                        .forNewDatabase()
                        .thenApply(group ->
                                spec.withTimeline(spec.timeline().in(group).value())))
                .thenCompose(spec -> CreateBySql.withTemplate(services, spec, template));
    }

    private String parse(DatabaseSetting setting, Object value) {
        String text = value instanceof List<?> list
                ? setting.type()
                        .join(list.stream().map(String::valueOf).toList())
                        .orElseGet(list::toString)
                : value.toString();
        return DatabaseSetting.isReset(text)
                ? services.initialValue().apply(setting)
                : setting.type()
                        .parse(text)
                        .orElseThrow(() -> Refused.badField(
                                setting.field(),
                                setting.field() + " must be " + setting.type().rule(text)));
    }

    /** Fails while a node that lacks databases by SQL is a member, and keeps such nodes out from then on. */
    public CompletionStage<Void> requireUpgraded() {
        return services.require(Feature.DATABASES_BY_SQL);
    }

    public CompletionStage<?> rename(DatabaseRow database, String name) {
        DatabaseNames.requireValid(name);
        return new RenameDatabase(services, name).renameWhenUnused(database);
    }

    /**
     * Runs one statement in the database, as the tenant's user.
     *
     * @param addresses those that the database allows
     */
    public CompletionStage<?> execute(Tenant tenant, String database, List<String> addresses, String sql) {
        return services.inDatabase(tenant, database, addresses, session -> {
            session.execute(sql);
            return true;
        });
    }
}
