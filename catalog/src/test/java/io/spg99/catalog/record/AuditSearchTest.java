package io.spg99.catalog.record;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.catalog.CatalogTestBase;
import io.spg99.catalog.access.ApiKey;
import io.spg99.catalog.access.KeyScope;
import io.spg99.catalog.sql.Queries;
import io.spg99.lifecycle.model.ApiJson;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Slow;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A page of the audit log reads few rows, however many entries there are and wherever the wanted ones lie. */
@Slow.Control
class AuditSearchTest extends CatalogTestBase {

    private static final int ENTRIES = Rounds.of(20_000, 1_000_000);
    private static final int PAGE = 100;
    private static final int MOST_ROWS = ENTRIES / 20;

    private static final ApiKey READER = new ApiKey(
            "id",
            "operator",
            KeyScope.GLOBAL,
            Optional.empty(),
            Optional.empty(),
            Set.of(),
            Instant.EPOCH,
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty());

    /** The entries cover 90 days. The oldest fifth has the value "old" everywhere, and a few "some" or "rare". */
    private static final String FILL = """
            INSERT INTO catalog.audit (write_id, at, count, readers, anonymous, tenant_id, tenant, body, databases)
            SELECT gen_random_uuid(), now() - (%1$d - n) * (interval '90 days' / %1$d), 1, 'tenant', false, 'id-' || word,
                't-' || word, jsonb_build_object('key_id', md5(word), 'key_name', 'k-' || word, 'client', 'api',
                    'address', '192.0.2.1', 'forwarded_for', null, 'action', 'a-' || word, 'database', 'd-' || word,
                    'target', CASE word WHEN 'old' THEN 'point' END, 'fields', '[{"name": "commands", "value": "SELECT"}]'::jsonb,
                    'changes', '[]'::jsonb, 'result', CASE word WHEN 'old' THEN 'refused' ELSE 'ok' END, 'status', 200,
                    'error', null, 'person', 'P-' || word, 'subject', 's-' || word),
                CASE word WHEN 'rare' THEN ARRAY['gone'] END
            FROM generate_series(1, %1$d) n,
                concat(CASE WHEN n %% 5000 = 0 THEN 'rare' WHEN n %% 100 = 1 THEN 'some' WHEN n < %1$d / 5 THEN 'old' ELSE 'usual' END) AS word""".formatted(ENTRIES);

    /** Takes pairs such as {@code key=deploy}. A time is a number of days ago. */
    private static AuditSearch search(String filters) {
        Map<String, String> given = Stream.of(filters.split(" "))
                .filter(pair -> !pair.isEmpty())
                .collect(Collectors.toMap(pair -> pair.split("=", 2)[0], pair -> pair.split("=", 2)[1]));
        Function<String, Optional<String>> text = name -> Optional.ofNullable(given.get(name));
        Function<String, Instant> ago = days -> Instant.now().minus(Duration.ofDays(Long.parseLong(days)));
        return new AuditSearch(
                text.apply("since").map(ago),
                text.apply("until").map(ago),
                text.apply("tenant"),
                text.apply("database"),
                text.apply("name"),
                text.apply("key"),
                text.apply("action"),
                text.apply("result"),
                text.apply("person"));
    }

    private static long rowsRead(JsonNode step) {
        long own = step.has("Relation Name")
                ? step.path("Actual Rows").asLong()
                        + step.path("Rows Removed by Filter").asLong()
                : 0;
        return own * step.path("Actual Loops").asLong()
                + step.path("Plans")
                        .valueStream()
                        .mapToLong(AuditSearchTest::rowsRead)
                        .sum();
    }

    private static void assertFinds(Connection connection, int found, String... searches) throws SQLException {
        for (String filters : searches) {
            AuditSearch.Query query = search(filters).query(connection, READER, Long.MAX_VALUE, PAGE);
            String explained = Queries.queryPlannedEachTime(
                            connection,
                            "EXPLAIN (ANALYZE, FORMAT JSON) " + query.text(),
                            Queries.TEXT,
                            query.values().toArray())
                    .getFirst();
            JsonNode plan = ApiJson.read(explained, JsonNode.class).at("/0/Plan");
            assertEquals(found, plan.path("Actual Rows").asInt(), filters);
            assertTrue(rowsRead(plan) <= MOST_ROWS, () -> filters + ": " + explained);
        }
    }

    @Test
    void givenManyEntries_thenEachFilterReadsFewRows() throws SQLException {
        try (Connection connection = DriverManager.getConnection(url, "postgres", "")) {
            Queries.update(connection, FILL);
            Queries.update(connection, "VACUUM ANALYZE catalog.audit");

            assertFinds(
                    connection, PAGE, "", "since=1", "until=60", "since=80 until=60", "result=refused", "action=A-old");
            assertFinds(
                    connection,
                    PAGE,
                    "tenant=t-old",
                    "tenant=id-old",
                    "database=d-old",
                    "key=k-old",
                    "person=p-old",
                    "person=s-old");
            assertFinds(
                    connection, PAGE, "name=d-old", "name=t-old", "name=point", "name=d-usual", "key=k-usual until=60");
            assertFinds(connection, PAGE, "action=a-usual since=1", "tenant=t-old database=d-old");
            assertFinds(
                    connection,
                    Math.min(PAGE, ENTRIES / 5000),
                    "name=gone",
                    "database=gone",
                    "name=d-rare",
                    "action=a-rare");
            assertFinds(connection, 0, "name=none", "key=none", "person=none", "result=failed", "until=100");
            assertFinds(connection, 0, "name=d-usual action=none", "key=k-old since=1", "database=d-usual tenant=none");
            assertFinds(
                    connection,
                    0,
                    "name=d-usual person=none",
                    "tenant=t-usual action=a-rare",
                    "name=d-usual action=a-some");
        }
    }
}
