package io.spg99.server.dev;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.input.UserError;
import io.spg99.catalog.secret.Credentials;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FirstDatabaseTest {

    private static FirstDatabase of(Map<String, String> environment) {
        return FirstDatabase.of(environment, Optional.empty());
    }

    @Test
    void theDefaultsAreThoseOfThePostgresImage() {
        FirstDatabase plain = of(Map.of("POSTGRES_PASSWORD", "secret", "POSTGRES_DB", ""));
        assertEquals("postgres", plain.name());
        assertEquals(Optional.of(new Credentials("postgres", "secret")), plain.login());
        assertEquals(
                "shop",
                of(Map.of("POSTGRES_PASSWORD", "secret", "POSTGRES_USER", "shop"))
                        .name());
        assertEquals(FirstDatabase.demo(Optional.empty()), of(Map.of()));
    }

    @ParameterizedTest
    @CsvSource({
        "POSTGRES_PASSWORD,''",
        "POSTGRES_PASSWORD,geheimniß",
        "POSTGRES_USER,a.b",
        "POSTGRES_USER,pg_monitor",
        "POSTGRES_USER,spg99_agent",
        "POSTGRES_DB,1st",
        "POSTGRES_DB,spg99"
    })
    void aWrongValueIsRefusedByItsVariable(String variable, String value) {
        Map<String, String> environment = new HashMap<>(Map.of("POSTGRES_PASSWORD", "geheim", "POSTGRES_USER", "shop"));
        environment.put(variable, value);
        String message = String.valueOf(
                assertThrows(UserError.class, () -> of(environment)).getMessage());
        assertTrue(message.startsWith(variable) && !message.contains("geheim"), message);
    }

    @Test
    void devListensOnTheLoopbackAddressUnlessItIsGivenAnother() {
        assertEquals(new DevAddress("127.0.0.1", "127.0.0.1", true), DevAddress.of(""));
        assertEquals(new DevAddress("0.0.0.0", "127.0.0.1", false), DevAddress.of("0.0.0.0"));
        assertEquals(new DevAddress("::1", "[::1]", true), DevAddress.of("::1"));
        assertThrows(UserError.class, () -> DevAddress.of("203.0.113.7"));
    }
}
