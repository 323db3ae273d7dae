package io.spg99.control.sql;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.control.http.ApiError;
import io.spg99.control.http.JsonBody;
import io.spg99.control.http.RepeatedHeaders;
import java.util.List;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A request that gives one thing two values is refused, and the error repeats neither. */
class RepeatedValuesTest {

    private static void assertRefused(String reason, Executable reading) {
        String message = String.valueOf(assertThrows(ApiError.class, reading).getMessage());
        assertTrue(message.contains(reason), message);
        assertFalse(message.contains("secret"), message);
    }

    private static byte[] json(String text) {
        return text.replace('\'', '"').getBytes(UTF_8);
    }

    private static HttpRequest twice(String header, String first, String second) {
        return HttpRequest.GET("/")
                .addHeader(RawHeader.create(header, first))
                .addHeader(RawHeader.create(header, second));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{'query': 'secret', 'query': 'b'}",
                "{'queries': [{'query': 'a', 'params': [1], 'params': [2]}]}",
                "{'query': 'a', 'params': [{'secret': null, 'secret': 1}]}"
            })
    void aFieldWithTwoValuesIsRefusedAtAnyDepth(String body) {
        assertRefused("given twice", () -> SqlJson.read(json(body)));
        assertRefused("each field once", () -> JsonBody.parse(json(body), List.of("query", "queries", "params")));
    }

    @Test
    void sqlAcceptsTheSameValueTwice() {
        assertEquals(SqlJson.read(json("{'params': [1]}")), SqlJson.read(json("{'params': [1], 'params': [1]}")));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "Authorization",
                "Idempotency-Key",
                "Last-Event-ID",
                "Neon-Connection-String",
                "neon-batch-read-only"
            })
    void aHeaderWithTwoValuesIsRefused(String header) {
        assertRefused(
                header + "\" is given twice",
                () -> RepeatedHeaders.refuseConflicts(twice(header, "secret1", "secret2")));
        assertDoesNotThrow(() -> RepeatedHeaders.refuseConflicts(twice(header, "a", "a")));
    }

    @Test
    void aHeaderThatIsAListCanBeRepeated() {
        assertDoesNotThrow(() -> RepeatedHeaders.refuseConflicts(twice("Accept-Encoding", "gzip", "br")));
    }
}
