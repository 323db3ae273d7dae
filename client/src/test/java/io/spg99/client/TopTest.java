package io.spg99.client;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import org.junit.jupiter.api.Test;

/** The figures of the Gateways reach a step before those of the server. */
class TopTest {

    private static final String WHOLE = "{'at': '2026-01-01T10:00:00Z', 'transactions': 100, 'wal_bytes': 500}";
    private static final String PARTIAL = "{'at': '2026-01-01T10:00:10Z', 'transactions': 200, 'wal_bytes': null}";

    private static void assertShows(String steps, String... lines) throws IOException {
        try (FakePlatform platform = new FakePlatform()) {
            String metrics = "{'step_seconds': 10, 'items': [" + steps + "]}";
            platform.answers.put("/v2/tenants/acme/dbs/shop/metrics", new Api.Answer(200, metrics.replace('\'', '"')));

            String out = platform.run("top", "acme/shop").out().replaceAll(" +", " ");

            for (String line : lines) {
                assertTrue(out.contains("\n" + line + "\n"), out);
            }
        }
    }

    @Test
    void theNewestStepWithTheServersFiguresIsShown() throws IOException {
        assertShows(WHOLE + "," + PARTIAL, "transactions/s 10.00", "WAL/s 50 B");
    }

    @Test
    void aMissingFigureIsNotShownAsZero() throws IOException {
        assertShows(PARTIAL, "transactions/s 20.00", "WAL/s -", "commit wait -", "buffer reads/s -");
    }
}
