package io.spg99.client.transfer.follow;

import io.spg99.client.postgres.Endpoint;
import io.spg99.client.postgres.SmallQueries;
import io.spg99.client.postgres.TransferFailure;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;

/**
 * The publication and the replication slot that an import creates at its source.
 *
 * @param name the name of both, and of the subscription
 */
public record SourceObjects(String name) {

    /** A source that is a database of SPG99 refuses a slot with the former prefix, which release 0.6.0 has used. */
    static final String PREFIX = "import_spg99_";

    static final String FORMER_PREFIX = "spg99_";

    private static final String IN_USE = "55006";
    private static final Duration RELEASE_LIMIT = Duration.ofSeconds(20);
    private static final Duration PAUSE = Duration.ofMillis(10);

    public static SourceObjects of(String databaseId) {
        return new SourceObjects(PREFIX + databaseId.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]", "_"));
    }

    /** Returns this name and that of 0.6.0, because only the subscription tells which one an import has. */
    List<String> possibleNames() {
        return name.startsWith(PREFIX) ? List.of(name, FORMER_PREFIX + name.substring(PREFIX.length())) : List.of(name);
    }

    /** Names each table, because only a superuser can publish all of them. */
    void publish(Connection source, List<String> tables) throws SQLException {
        String list = tables.stream().map(table -> "ONLY " + table).collect(Collectors.joining(", "));
        SmallQueries.execute(source, "CREATE PUBLICATION " + name + (tables.isEmpty() ? "" : " FOR TABLE " + list));
    }

    /** Removes whichever of the two exists. If that fails, it returns what the user must do. */
    Optional<String> remove(Endpoint source) {
        try (Connection connection = source.connect()) {
            dropSlot(connection);
            SmallQueries.execute(connection, "SET lock_timeout = " + RELEASE_LIMIT.toMillis());
            SmallQueries.execute(connection, "DROP PUBLICATION IF EXISTS " + String.join(", ", possibleNames()));
            return Optional.empty();
        } catch (SQLException e) {
            return Optional.of("The source refused the cleanup: %s. %s"
                    .formatted(TransferFailure.reason(e), howToRemove(source.toString())));
        } catch (TransferFailure e) {
            return Optional.of("The cleanup failed: %s. %s".formatted(e.getMessage(), howToRemove(source.toString())));
        }
    }

    /** The slot's sender may not have noticed yet that its subscriber is gone. */
    private void dropSlot(Connection connection) throws SQLException {
        String ofSlot = "SELECT %s FROM pg_replication_slots WHERE slot_name::text = ANY (?)";
        long end = System.nanoTime() + RELEASE_LIMIT.toNanos();
        while (true) {
            try {
                SmallQueries.strings(
                        connection, ofSlot.formatted("pg_drop_replication_slot(slot_name)"), possibleNames());
                return;
            } catch (SQLException e) {
                if (!IN_USE.equals(e.getSQLState()) || System.nanoTime() - end > 0) {
                    throw e;
                }
            }
            SmallQueries.strings(connection, ofSlot.formatted("pg_terminate_backend(active_pid)"), possibleNames());
            LockSupport.parkNanos(PAUSE.toNanos());
        }
    }

    public String howToRemove(String source) {
        return ("The replication slot and the publication %1$s may remain at %2$s, and a slot keeps WAL until the disk"
                        + " is full. Remove them there with: SELECT pg_drop_replication_slot(slot_name) FROM"
                        + " pg_replication_slots WHERE slot_name IN ('%3$s'); DROP PUBLICATION IF EXISTS %4$s;")
                .formatted(name, source, String.join("', '", possibleNames()), String.join(", ", possibleNames()));
    }
}
