package io.spg99.client.database;

import io.spg99.client.api.DatabaseName;
import io.spg99.client.api.Size;
import io.spg99.client.command.Call;
import io.spg99.client.io.Json;
import io.spg99.client.io.Output;
import io.spg99.client.option.HistoryRetention;
import io.spg99.client.option.LabelOptions;
import io.spg99.client.option.PointSchedules;
import io.spg99.client.option.PostgresOptions;
import io.spg99.settings.DatabaseSetting;
import io.spg99.settings.PointSchedule;
import java.util.List;

/** Prints one database. A table starts with its state, size and settings; JSON and YAML have all fields unchanged. */
public final class DatabaseSummary {

    private static final List<String> FIELDS = List.of(
            "tenant",
            "name",
            "state",
            "restoring",
            "import",
            LabelOptions.FIELD,
            "last_error",
            "held_back",
            "point_overdue",
            "parent",
            "branched_at",
            "prepared",
            "expires_at",
            "size",
            "current_profile",
            "target_profile",
            "scale_state",
            "scale_failure_reason",
            "autoscale",
            "min_profile",
            "max_profile",
            "idle_timeout",
            "pool_mode",
            "role_pool_mode",
            "allowed_addresses",
            "logical_replication",
            "replicas",
            "replicas_running",
            "replica_lag_seconds",
            "standby_state",
            "standby_node",
            "standby_lag_seconds",
            "active_connections",
            "database_bytes",
            "storage_state",
            "storage_bytes",
            "history_bytes",
            "max_storage_bytes",
            "max_wal_rate",
            HistoryRetention.FIELD,
            PointSchedules.FIELD,
            "next_point_at",
            "archive_lag_seconds",
            "last_used_at",
            "changed_at",
            "next_job_at",
            PostgresOptions.VERSION);

    private static final String AWAKE_BECAUSE = "awake_because";

    private DatabaseSummary() {}

    public static void print(Output output, Json database) {
        output.one(output.isTable() ? summary(database) : database);
    }

    /** Prints the summary, and below it the fields that it leaves out. */
    public static void printWithDetails(Output output, Json database) {
        if (!output.isTable()) {
            output.one(database);
            return;
        }
        Json summary = summary(database);
        Json details = Json.object();
        database.fields().forEach((field, value) -> {
            if (!summary.has(field)
                    && !List.of(BroughtBackText.FIELD, "slots", AWAKE_BECAUSE).contains(field)) {
                details.with(field, shown(database, field));
            }
        });
        output.one(summary);
        List<Json> causes = database.items(AWAKE_BECAUSE);
        if (!causes.isEmpty()) {
            output.raw("\n");
            output.list(causes, "AWAKE BECAUSE=message", "LAST REQUEST=last_request_at", "CLIENT=client_id");
        }
        List<Json> slots = database.items("slots");
        if (!slots.isEmpty()) {
            output.raw("\n");
            output.list(
                    slots,
                    "SLOT=name",
                    "PLUGIN=plugin",
                    "ACTIVE=active",
                    "LAG=lag_bytes",
                    "RETAINED=retained_bytes",
                    "WARNING=warning");
        }
        output.raw("\nDetails:\n");
        output.one(details);
    }

    public static Json summary(Json database) {
        Json summary = Json.object();
        for (String field : FIELDS) {
            Json value = shown(database, field);
            if (!value.isNull() && matters(database, field)) {
                boolean isSize = field.equals("size") || field.endsWith("_profile");
                summary.with(field, isSize ? Json.of(Size.described(value.text())) : value);
            }
        }
        // A setting without a place in FIELDS comes last, unless it has its default.
        for (DatabaseSetting setting : DatabaseSetting.ALL) {
            Json value = database.get(setting.field());
            if (!FIELDS.contains(setting.field())
                    && !value.text().isEmpty()
                    && !value.text().equals(setting.defaultValue())) {
                summary.with(setting.field(), value);
            }
        }
        return summary;
    }

    private static Json shown(Json database, String field) {
        Json value = database.get(field);
        return field.equals(LabelOptions.FIELD) ? LabelOptions.cell(value) : value;
    }

    private static boolean matters(Json database, String field) {
        return switch (field) {
            case "current_profile" -> !database.get(field).equals(database.get("size"));
            case "target_profile" -> !database.get(field).equals(database.get("current_profile"));
            case "storage_state" -> !database.text(field).equals("ok");
            case "scale_state" -> !database.text(field).equals("STEADY");
            case "min_profile", "max_profile" -> database.isTrue("autoscale");
            case "allowed_addresses" -> !database.items(field).isEmpty();
            case "replicas", "replicas_running" -> database.number("replicas") > 0;
            case "standby_state" -> database.isTrue("standby");
            case "point_schedule" -> !database.text(field).equals(PointSchedule.NONE);
            case "restoring", "logical_replication", "point_overdue" -> database.isTrue(field);
            default -> true;
        };
    }

    /** The limits decide what a database may cost, and the user may not have named them. */
    public static void sayLimits(Call call, DatabaseName name, Json database) {
        if (!database.isTrue("autoscale")) {
            return;
        }
        String min = database.text("min_profile");
        String max = database.text("max_profile");
        String range = min.equals(max)
                ? "Both autoscaling limits are the same, so %s stays at %s.".formatted(name, min)
                : "Autoscaling keeps %s between %s and %s.".formatted(name, min, max);
        call.say(range + " --min-size and --max-size change that.");
    }
}
