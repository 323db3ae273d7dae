package io.spg99.client.command.history;

import io.spg99.client.api.DatabaseName;
import io.spg99.client.command.Call;
import io.spg99.client.command.Watch;
import io.spg99.client.command.operation.OperationCommands;
import io.spg99.client.io.Json;
import java.util.Optional;

/** {@code db branch} with {@code --if-not-exists} or {@code --reset}, for a job that may have run before. */
public final class RepeatedBranch {

    private RepeatedBranch() {}

    static boolean isWanted(Call call) {
        return call.has("--if-not-exists") || call.has("--reset");
    }

    /** Returns the database of that name, after waiting for whatever an earlier run has started on it. */
    public static Optional<Json> existing(Call call, DatabaseName name) {
        return Watch.until(
                call,
                name.toString(),
                Json.NULL,
                () -> call.api().find(name.path()),
                now -> now.filter(RepeatedBranch::isChanging).isEmpty());
    }

    private static boolean isChanging(Json database) {
        String state = database.text("state");
        return state.equals("deleting")
                || database.isTrue("restoring")
                || (state.equals("creating") && !database.isNull("parent"));
    }

    /**
     * Resets the database if it is a branch of the parent. The request that follows refuses any other database.
     *
     * @param parent empty for a branch key, which sees only branches of its parent
     */
    static void reset(Call call, DatabaseName name, Json existing, Optional<Json> parent, Json from) {
        if (parent.isEmpty() || parent.get().get("id").equals(existing.get("parent_id"))) {
            Json accepted =
                    call.api().post(name.path() + "/restore", Json.object().with("from", from));
            OperationCommands.sayLosses(call, RestoreCommands.await(call, name, existing, accepted));
        }
    }
}
