package io.spg99.client.each;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.client.FakeApiServer;
import io.spg99.client.io.Json;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;

/** {@code spg99 each} with a key whose logins end with it. */
class EachLimitedKeyTest extends EachFixture {

    private void keyExpiresIn(Duration time) {
        Json key = Json.object()
                .with("sql", "owner")
                .with("lasting", false)
                .with("expires_at", Instant.now().plus(time).toString());
        shop.platform.answers.put("/v2/keys/current", FakeApiServer.good(200, key));
        shop.platform.answers.put(
                "/v2/tenants/shop", FakeApiServer.good(200, Json.object().with("pg_user", "tnt_a")));
        shop.platform.answers.put("/v2/tenants/shop/credentials", FakeApiServer.error(403, "Forbidden", "limited"));
    }

    @Test
    void noRunBeginsShortlyBeforeTheKeyExpires_andANewKeyContinues() throws IOException {
        String options = "shop/* --parallel 1 --state v.jsonl";
        keyExpiresIn(Duration.ofSeconds(5));
        expect(
                4,
                shop.each(options, "true"),
                "not begun, because the API key expires at",
                "the same command continues");
        assertEquals("", shop.runs());

        keyExpiresIn(Duration.ofHours(1));
        expect(0, shop.each(options, "true"), "4 succeeded");
        assertEquals("a b c d", shop.runs());
    }

    /** After the first run, at most 16 seconds are left, and another one of three seconds needs more. */
    @Test
    void aSlowRunRaisesTheTimeThatTheNextOneNeeds() throws IOException {
        keyExpiresIn(Duration.ofSeconds(19));

        expect(4, shop.each("shop/* --parallel 1", "sleep 3"), "not begun, because the API key expires at");

        assertEquals("a", shop.runs());
    }

    @Test
    void aVariableWithALoginThatEndsIsNotInherited_becauseItWouldOpenTheSameDatabaseInEveryRun() {
        keyExpiresIn(Duration.ofHours(1));
        shop.environment.put("DIRECT_URL", "postgres://spg99_0123456789abcdef0123.tnt_a:secret@127.0.0.1:1/a");

        expect(0, shop.each("shop/*", "test -z \"$DIRECT_URL\""), "4 succeeded");
    }
}
