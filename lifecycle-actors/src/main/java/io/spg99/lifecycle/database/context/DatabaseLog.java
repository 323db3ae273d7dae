package io.spg99.lifecycle.database.context;

import io.spg99.lifecycle.database.DatabaseState;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.postgres.LogNames;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.MDC;

/**
 * The log of one Database actor. Each line has the database's id in its MDC. Only the actor's thread may use it.
 *
 * @param logger is called for each line, because Pekko fills in its own MDC values at that call
 */
public record DatabaseLog(String id, Supplier<Logger> logger) {

    /** Makes the node's log show the database's name wherever a line has the ID of the database or its timeline. */
    public void name(DatabaseState state) {
        if (state instanceof DatabaseState.Existing database) {
            DatabaseSpec spec = database.spec();
            LogNames.put(id, spec.tenant(), spec.name());
            LogNames.put(spec.timelineId(), spec.tenant(), spec.name());
        }
    }

    /** Call this after the last line about a purged database. */
    public void forgetName(DatabaseSpec spec) {
        LogNames.remove(id);
        LogNames.remove(spec.timelineId());
    }

    public void debug(String format, Object... arguments) {
        withId(() -> logger.get().debug(format, arguments));
    }

    public void info(String line) {
        withId(() -> logger.get().info(line));
    }

    public void info(String format, Object... arguments) {
        withId(() -> logger.get().info(format, arguments));
    }

    public void warn(String format, Object... arguments) {
        withId(() -> logger.get().warn(format, arguments));
    }

    public void error(String format, Object... arguments) {
        withId(() -> logger.get().error(format, arguments));
    }

    private void withId(Runnable line) {
        MDC.put("database", id);
        try {
            line.run();
        } finally {
            MDC.remove("database");
        }
    }
}
