package io.spg99.lifecycle.view;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ConnectionLinesTest {

    private static ConnectionLines lines(Optional<Path> ca) {
        return new ConnectionLines("db.example:6432", "tnt_a", "secret", ca);
    }

    @Test
    void givenNoFile_whenWritten_thenTheDsnIsTheOneForEver() {
        ConnectionLines lines = lines(Optional.empty());
        assertEquals("postgres://tnt_a:secret@db.example:6432/app?sslmode=require", lines.dsn("app"));
        assertEquals(
                "postgres://tnt_a:secret@db.example:6432/app?sslmode=no-verify",
                lines.of("app").get("node"));
        assertEquals(
                "Host=db.example;Port=6432;Database=app;Username=tnt_a;Password=secret;SSL Mode=Require",
                lines.of("app").get("dotnet"));
    }

    /** node-postgres checks certificates whatever sslmode says. */
    @Test
    void givenTheCa_whenWritten_thenTheDsnNamesItInAFormThatAUriMayHave() {
        ConnectionLines lines = lines(Optional.of(Path.of("/my data/a+b/ca.crt")));
        assertEquals(
                "postgres://tnt_a:secret@db.example:6432/app?sslmode=require&sslrootcert=/my%20data/a%2Bb/ca.crt",
                lines.dsn("app"));
        assertEquals(lines.dsn("app"), lines.of("app").get("node"));
    }

    @Test
    void givenLines_whenPrinted_thenThePasswordIsNotInIt() {
        assertFalse(lines(Optional.empty()).toString().contains("secret"));
    }
}
