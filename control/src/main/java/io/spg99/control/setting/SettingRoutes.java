package io.spg99.control.setting;

import io.spg99.control.cluster.ClusterNodes;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.ApiSettings;
import io.spg99.control.http.Responses;
import io.spg99.control.http.Route;
import io.spg99.control.operation.PostgresChoice;
import io.spg99.postgres.PostgresMajor;
import io.spg99.settings.DatabaseSetting;
import io.spg99.settings.Rule;
import io.spg99.settings.ValueType;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/**
 * Lists the settings of a database. The Console builds its form from them, and {@code apply} reads the defaults. Every
 * key may read the answer, so it also has the facts about the platform that concern all databases.
 */
public record SettingRoutes(ApiSettings platform, ClusterNodes nodes, int recoveries) {

    public List<Route> routes() {
        return List.of(Route.get("/v2/database-settings", this::list).forBranchKeys());
    }

    private CompletionStage<HttpResponse> list(ApiRequest request) {
        List<?> items = DatabaseSetting.ALL.stream().map(this::describe).toList();
        return nodes.builds()
                .thenApply(installed -> Responses.ok(Map.of(
                        "items",
                        items,
                        PostgresChoice.VERSION,
                        platform.defaultVersion().number(),
                        "postgres_versions",
                        installed.versions().stream().map(PostgresMajor::number).toList(),
                        "recoveries",
                        recoveries)));
    }

    private Map<String, Object> describe(DatabaseSetting setting) {
        ValueType type = setting.type();
        List<String> choices = type instanceof ValueType.Choice choice ? choice.words() : List.of();
        Optional<String> reset =
                Optional.of(platform.initialValue(setting)).filter(value -> !value.equals(DatabaseSetting.DERIVED));
        String form = type.placeholder();
        boolean fixed = setting.is(Rule.Trait.FIXED);
        return Map.of(
                "name",
                setting.field(),
                "group",
                setting.group().word(),
                "form",
                form,
                "choices",
                choices,
                "default",
                reset,
                "fixed",
                fixed);
    }
}
