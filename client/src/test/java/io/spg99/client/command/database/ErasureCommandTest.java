package io.spg99.client.command.database;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.client.FakeApiServer;
import io.spg99.client.FakeApiServer.Outcome;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/** What an erasure does if the server is old. ErasureIT has a real one. */
class ErasureCommandTest {

    private static final String PATH = "/v2/tenants/acme/dbs/leaver/erasure";

    private static final String[] ERASE =
            "db delete acme/leaver --purge --with-branches --if-exists --yes --count 1".split(" ");

    @Test
    void aServerWithoutErasuresDoesNotProveThatTheDatabaseIsGone() throws IOException {
        try (FakeApiServer platform = new FakeApiServer()) {
            // This is the answer of release 0.6.0.
            platform.answers.put(PATH, FakeApiServer.error(404, "NotFound", "there is nothing at this path"));
            Outcome old = platform.run(ERASE);
            assertEquals(1, old.exitCode(), old::toString);
            assertTrue(old.err().contains("does not know erasures"), old::toString);

            platform.answers.put(PATH, FakeApiServer.refusal(404, "no such database", "{'missing':'database'}"));
            Outcome gone = platform.run(ERASE);
            assertEquals(0, gone.exitCode(), gone::toString);
        }
    }
}
