package io.spg99.tests.faults.soak;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.testrules.WaitLimits;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;

/** Keeps a fixed number of databases, and replaces the oldest one in each cycle. */
final class Turnover {

    private static final String DATABASES = "/v2/tenants/demo/dbs";

    record Database(String name, String id, String timeline, boolean isBranch) {}

    private final DevProcess dev;
    private final int size;

    /** The oldest is the first. */
    private final List<Database> living = new ArrayList<>();

    private final List<Database> purged = new ArrayList<>();
    private int cycles;

    Turnover(DevProcess dev, int size) {
        this.dev = dev;
        this.size = size;
    }

    int cycles() {
        return cycles;
    }

    List<Database> purged() {
        return List.copyOf(purged);
    }

    /** Each database wakes twice and falls asleep by itself. Every second one is a branch, and outlives its parent. */
    void cycle() throws SQLException {
        if (living.size() == size) {
            purgeOldest();
        }
        int parent = living.size() - (size / 4 | 1);
        String from = cycles % 2 == 0 && parent >= 0
                ? ",\"from\":{\"database\":\"%s\"}".formatted(living.get(parent).name())
                : "";
        String name = "soak_" + cycles++;
        ApiClient.Answer created =
                dev.api().post(DATABASES, "{\"name\":\"%s\",\"idle_timeout\":\"1s\"%s}".formatted(name, from));
        assertEquals(2, created.status() / 100, created::toString);
        JsonNode view = dev.api().awaitDatabase("demo", name, WaitLimits.HANG, Turnover::isAsleep);
        living.add(new Database(
                name, view.required("id").asText(), view.required("timeline_id").asText(), !from.isEmpty()));
        write(name);
        if (living.size() > size / 2) {
            write(living.get(living.size() - 1 - size / 2).name());
        }
    }

    void purgeAll() {
        while (!living.isEmpty()) {
            purgeOldest();
        }
    }

    private void purgeOldest() {
        Database oldest = living.removeFirst();
        dev.api().awaitDatabase("demo", oldest.name(), WaitLimits.HANG, Turnover::isAsleep);
        // The snapshot after a short wake waits until somebody asks for a stop.
        dev.api().stop("demo", oldest.name());
        dev.api().awaitSnapshot("demo", oldest.name(), WaitLimits.HANG);
        ApiClient.Answer deleted = dev.api().delete(DATABASES + "/" + oldest.name() + "?force=true&purge=true");
        assertEquals(202, deleted.status(), deleted::toString);
        purged.add(oldest);
    }

    private static boolean isAsleep(JsonNode view) {
        return view.path("state").asText().equals("stopped");
    }

    private void write(String name) throws SQLException {
        try (Connection connection = DriverManager.getConnection(dev.jdbcUrl(name), dev.user(), dev.password());
                Statement statement = connection.createStatement()) {
            statement.execute("""
                    CREATE TABLE IF NOT EXISTS note (n integer, body text);
                    INSERT INTO note SELECT n, md5(n::text) FROM generate_series(1, 40) n""");
        }
    }
}
