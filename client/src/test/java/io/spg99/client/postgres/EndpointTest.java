package io.spg99.client.postgres;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.testrules.Seed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Connection strings as people paste them. Nothing here connects. */
class EndpointTest {

    private static final Map<String, String> NO_HOME = Map.of("HOME", "/nonexistent");

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            postgres://app:s3cret@db/shop | db:5432/shop | app | s3cret
            postgresql://app.x:s3cret@db:6543/shop?pgbouncer=true&supa=x | db:6543/shop | app.x | s3cret
            postgres://app:s3cret@x/y#z?@db/shop?sslmode=require | db:5432/shop | app | s3cret@x/y#z?
            postgres://app:s3cret%40%C3%A4+%@[::1]:5433/my%20shop | [::1]:5433/my shop | app | s3cret@ä+%
            postgres://db/shop?user=app@srv&password=s3cret | db:5432/shop | app@srv | s3cret
            jdbc:postgresql://db:1/shop?user=app&password=s3cret | db:1/shop | app | s3cret
            postgresql+psycopg://app:s3cret@/shop | localhost:5432/shop | app | s3cret
            host=db  port = 7 dbname='my shop' user=app password=s3cret | db:7/my shop | app | s3cret
            user=app password='s3cret \\' \\\\' | localhost:5432/app | app | s3cret ' \\
            `"postgres://app:s3cret@db/shop"` | db:5432/shop | app | s3cret
            export DATABASE_URL='postgres://app:s3cret@db/shop' | db:5432/shop | app | s3cret
            psql 'postgresql://app:s3cret@db/shop?sslmode=require&channel_binding=require' | db:5432/shop | app | s3cret
            psql "host=db dbname=shop user=app password=s3cret" | db:5432/shop | app | s3cret
            PGPASSWORD='s3cret x' psql -h db -p7 --username=app -W shop | db:7/shop | app | s3cret x
            Host=db;Port=7;Database=shop;Username=app;Password=s3cret=;SSL Mode=VerifyFull | db:7/shop | app | s3cret=
            User ID=app; Password="s3cret;""x"; Server=db:7; Database=shop; Pooling=true; | db:7/shop | app | s3cret;"x
            host=db user=app password=s3cret;a=b | db:5432/app | app | s3cret;a=b
            """)
    void aConnectionStringIsRead(String dsn, String place, String user, String password) {
        assertTrue(Endpoint.isDsn(dsn));
        Endpoint endpoint = Endpoint.parse(dsn, NO_HOME);

        assertEquals(place, endpoint.toString());
        assertEquals(user, endpoint.user());
        assertEquals(Optional.of(password), endpoint.password());
        assertFalse(endpoint.conninfo().matches(".*(s3cret|pgbouncer|supa).*"), endpoint.conninfo());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "postgres://app:s3cret@a,b/shop",
                "postgres://app:s3cret/shop",
                "postgres://app:s3cret@db:99999/shop",
                "host=/var/run/postgresql password=s3cret",
                "host=db password='s3cret",
                "host=db password=two s3cret",
                "service=old password=s3cret",
                "Host=db;Username=app;s3cret",
                "psql -h db -c s3cret"
            })
    void anErrorDoesNotRepeatTheText(String dsn) {
        String message = String.valueOf(assertThrows(TransferFailure.class, () -> Endpoint.parse(dsn, NO_HOME))
                .getMessage());

        assertTrue(message.contains("because") && !message.contains("s3cret"), message);
    }

    @ParameterizedTest
    @ValueSource(strings = {"shop.dump", "/backups/date=2026/shop.sql", "./host=a", "postgres.sql.gz"})
    void aFileNameIsNoConnectionString(String name) {
        assertFalse(Endpoint.isDsn(name));
    }

    /** The pieces are those that the forms treat specially. */
    @Test
    void anyPastedTextIsReadOrRefusedWithAMessage() {
        List<String> pieces = List.of(
                "psql ",
                "-h",
                "-",
                "--port=",
                " ",
                "'",
                "\"",
                ";",
                "=",
                "Host=",
                "host=",
                "Password=",
                "postgres://",
                "@",
                ":",
                "/",
                "db",
                "7",
                "PGPASSWORD=",
                "URL=",
                "\\",
                "\n");
        Random random = Seed.random();
        for (int round = 0; round < 20_000; round++) {
            String text = random.ints(1 + random.nextInt(10), 0, pieces.size())
                    .mapToObj(pieces::get)
                    .collect(Collectors.joining());
            try {
                assertFalse(Endpoint.parse(text, NO_HOME).host().isEmpty(), text);
            } catch (TransferFailure e) {
                assertTrue(String.valueOf(e.getMessage()).contains("because"), text);
            }
        }
    }

    @Test
    void theVariablesAndThePasswordFileFillInWhatIsMissing(@TempDir Path home) throws IOException {
        Files.writeString(home.resolve(".pgpass"), "#*:*:*:*:no\nother:*:*:*:no\ndb:6000:*:app:a\\:b\n*:*:*:*:late\n");
        Map<String, String> variables = Map.of("HOME", home.toString(), "PGPORT", "6000", "PGUSER", "ignored");

        assertEquals(
                Optional.of("a:b"),
                Endpoint.parse("postgres://app@db/shop", variables).password());
        assertEquals(
                Optional.of("first"),
                Endpoint.parse("postgres://app@db/shop", Map.of("HOME", home.toString(), "PGPASSWORD", "first"))
                        .password());
    }
}
