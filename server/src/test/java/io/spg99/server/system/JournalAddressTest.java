package io.spg99.server.system;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.typesafe.config.ConfigFactory;
import io.spg99.base.input.UserError;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class JournalAddressTest {

    private static Optional<JournalAddress> named(String url, String user, String password) {
        return JournalAddress.named(ConfigFactory.parseMap(
                Map.of("spg99.catalog.url", url, "spg99.catalog.user", user, "spg99.catalog.password", password)));
    }

    @ParameterizedTest
    @CsvSource({
        "postgres://me:p%40ss+1@db.internal:5433/platform, jdbc:postgresql://db.internal:5433/platform, me, p@ss+1",
        "postgresql://me@db/platform?sslmode=verify-full, jdbc:postgresql://db/platform?sslmode=verify-full, me, ''",
        "' postgres://db/platform ', jdbc:postgresql://db/platform, '', ''",
        "jdbc:postgresql://db/platform, jdbc:postgresql://db/platform, '', ''",
    })
    void givenAnAddressAsPeopleWriteIt_thenPgJdbcGetsWhatItNeeds(
            String written, String url, String user, String password) {
        assertEquals(Optional.of(new JournalAddress(url, user, password)), named(written, "", ""));
    }

    @Test
    void givenUserAndPasswordOfTheirOwn_thenTheseAreMeant() {
        assertEquals(
                Optional.of(new JournalAddress("jdbc:postgresql://db/platform", "you", "secret")),
                named("postgres://me:other@db/platform", "you", "secret"));
    }

    @Test
    void givenNothing_thenTheSystemDatabaseIsMeant() {
        assertEquals(Optional.empty(), named("", "", ""));
    }

    @ParameterizedTest
    @ValueSource(strings = {"db:5432", "mysql://db/platform", "postgres://a@b@c/d"})
    void givenNoAddress_thenThatIsSaidWithoutRepeatingWhatMayBeSecret(String written) {
        assertFalse(assertThrows(UserError.class, () -> named(written, "", ""))
                .toString()
                .contains(written));
    }

    @Test
    void givenAPassword_whenTheAddressIsLogged_thenItIsNotThere() {
        assertEquals(
                "JournalAddress[db/platform]",
                new JournalAddress("jdbc:postgresql://db/platform?password=secret", "me", "secret").toString());
    }
}
