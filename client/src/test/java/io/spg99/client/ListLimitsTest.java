package io.spg99.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.client.FakeApiServer.Outcome;
import io.spg99.client.api.Api;
import io.spg99.client.io.Json;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A list that ends at a limit says so. */
class ListLimitsTest {

    @AutoClose
    private final FakeApiServer platform = new FakeApiServer();

    private volatile int total = 1200;

    ListLimitsTest() throws IOException {
        platform.moreRoutes = (_, uri, _) -> {
            int limit = Math.min(500, parameter(uri, "limit", 100));
            List<Json> items = IntStream.range(parameter(uri, "offset", 0), total)
                    .limit(limit)
                    .mapToObj(number -> Json.object().with("id", number))
                    .toList();
            Json page = Json.object().with("items", Json.list(items)).with("limit", limit);
            return Optional.of(new Api.Answer(200, page.with("total", total).line()));
        };
    }

    private static int parameter(URI uri, String name, int absent) {
        return Pattern.compile(name + "=(\\d+)")
                .matcher(uri.toString())
                .results()
                .map(found -> Integer.parseInt(found.group(1)))
                .findFirst()
                .orElse(absent);
    }

    @ParameterizedTest
    @ValueSource(strings = {"operations", "queries acme/shop", "jobs acme/shop --runs 1"})
    void onlyAListThatIsCutNamesItsLimit(String command) {
        Outcome cut = platform.run(command.split(" "));
        assertTrue(cut.exitCode() == 0 && cut.err().contains("--limit"), cut::toString);

        total = 3;
        assertEquals("", platform.run(command.split(" ")).err());
    }

    @Test
    void operationsGoBeyondOnePage() {
        Outcome some = platform.run("operations", "--limit", "1100", "-o", "json");
        assertEquals(1100, Json.parse(some.out()).items().size());
        assertTrue(some.err().contains("newest 1100 of 1200"), some::err);
        assertEquals(
                1200,
                Json.parse(platform.run("operations", "--limit", "5000", "-o", "json")
                                .out())
                        .items()
                        .size());
    }
}
