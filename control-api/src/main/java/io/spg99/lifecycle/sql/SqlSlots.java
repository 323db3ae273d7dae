package io.spg99.lifecycle.sql;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/** How many requests are under way, whose they are, and how much memory they hold. Threads of many streams come here. */
final class SqlSlots {

    private final SqlSettings settings;
    private final Map<String, Integer> runningByUser = new HashMap<>();
    private int running;
    private long memoryBytes;

    SqlSlots(SqlSettings settings) {
        this.settings = settings;
    }

    /** A request's place among the others, until it is closed. */
    final class Slot implements AutoCloseable {
        private final String user;
        private long held;

        private Slot(String user) {
            this.user = user;
        }

        /** Whether there is room for so much more. */
        boolean hold(long bytes) {
            synchronized (SqlSlots.this) {
                if (memoryBytes + bytes > settings.maxMemoryBytes()) {
                    return false;
                }
                memoryBytes += bytes;
                held += bytes;
                return true;
            }
        }

        @Override
        public void close() {
            synchronized (SqlSlots.this) {
                running--;
                runningByUser.merge(user, -1, (before, one) -> before == 1 ? null : before - 1);
                memoryBytes -= held;
                held = 0;
            }
        }
    }

    /** @param refused takes the reason if there is no place */
    synchronized Optional<Slot> take(String user, Consumer<SqlOutcome> refused) {
        if (running >= settings.maxRunning()) {
            refused.accept(SqlOutcome.Limited.TOO_MANY);
            return Optional.empty();
        }
        if (runningByUser.getOrDefault(user, 0) >= settings.maxRunningPerUser()) {
            refused.accept(SqlOutcome.Limited.TOO_MANY_OF_USER);
            return Optional.empty();
        }
        running++;
        runningByUser.merge(user, 1, Integer::sum);
        return Optional.of(new Slot(user));
    }
}
