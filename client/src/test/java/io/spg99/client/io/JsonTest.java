package io.spg99.client.io;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.client.FakeApiServer;
import io.spg99.client.api.Api;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What scripts rely on, and Jackson's defaults would change. */
class JsonTest {

    @Test
    void numbersAndTheOrderOfFieldsArePrintedAsTheServerSentThem() throws IOException {
        try (FakeApiServer platform = new FakeApiServer()) {
            platform.answers.put("/v2/any", new Api.Answer(200, """
                    {"z": 0.10, "a": [12345678901234567890.123456789, 123456789012345678901, 100.0], "m": {}, "n": null}"""));

            assertEquals(
                    """
                    {
                      "z": 0.10,
                      "a": [
                        12345678901234567890.123456789,
                        123456789012345678901,
                        100.0
                      ],
                      "m": {},
                      "n": null
                    }
                    """, platform.run("api", "GET", "/v2/any", "-o", "json").out());
            assertEquals(
                    """
                    z: 0.10
                    a:
                    - 12345678901234567890.123456789
                    - 123456789012345678901
                    - 100.0
                    m: {}
                    n: null
                    """, platform.run("api", "GET", "/v2/any", "-o", "yaml").out());
        }
    }

    @Test
    void aSmallNumberHasNoExponent() {
        assertEquals("[0.00000001]", Json.parse("[0.00000001]").line());
        assertEquals("0.00000001", Json.parse("0.00000001").text());
    }

    /** A column of type json can have such a number, and {@code each} prints it. */
    @ParameterizedTest
    @ValueSource(strings = {"1E+10000", "-2.5E-10000", "1E+999999999"})
    void aNumberWithThousandsOfZerosKeepsItsExponent(String number) {
        assertEquals("[" + number + "]", Json.parse("[" + number + "]").line());
        assertEquals("[\n  " + number + "\n]", Json.parse("[" + number + "]").pretty());
        assertEquals(number, Json.parse(number).text());
    }

    @ParameterizedTest
    @ValueSource(strings = {"{\"api_key\": secret}", "{} secret", "{} \"secret\""})
    void anErrorHasThePlaceButNotTheText(String text) {
        String message = String.valueOf(
                assertThrows(Failure.class, () -> Json.parse(text)).getMessage());

        assertTrue(message.matches("this is not JSON at line 1, column \\d+"), message);
    }
}
