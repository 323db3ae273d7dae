package io.spg99.catalog.database;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
import java.util.Optional;

/**
 * A restore of one table, as the API shows it and the catalog stores it.
 *
 * @param table  as the request named it
 * @param branch the temporary branch that has the old rows
 */
public record TableRestore(
        String id, String state, String table, String branch, Optional<Result> result, Optional<String> error) {

    public static final String RUNNING = "running";

    /** The table is either absent or complete. */
    public static final String INTERRUPTED = "interrupted";

    public static final String FAILED = "failed";

    /** @param table the new table, with its schema */
    public record Result(
            String table,
            long rows,
            @JsonProperty("left_out") List<LeftOut> leftOut) {}

    /** Something that the old table had and the new one lacks. */
    public record LeftOut(String kind, String name, String detail) {}

    public static TableRestore begun(String id, String table, String branch) {
        return new TableRestore(id, RUNNING, table, branch, Optional.empty(), Optional.empty());
    }

    public TableRestore completed(Result made) {
        return new TableRestore(id, "complete", table, branch, Optional.of(made), Optional.empty());
    }

    public TableRestore ended(String how, String why) {
        return new TableRestore(id, how, table, branch, Optional.empty(), Optional.of(why));
    }
}
