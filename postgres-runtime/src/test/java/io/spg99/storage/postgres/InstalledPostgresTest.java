package io.spg99.storage.postgres;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.storage.file.FileTree;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Installations are laid out here: of our own programs, or of scripts that say what a PostgreSQL would. */
class InstalledPostgresTest {

    private final TestServers platform = TestServers.shared();
    private final Path home;
    private final Path own;

    InstalledPostgresTest() throws IOException {
        home = platform.directory("installed");
        own = platform.directory("binaries");
    }

    @Test
    void givenAPrefixWithAnExtension_whenOpened_thenItsProgramsWorkAndNothingIsWrittenThere() throws Exception {
        FileTree.link(platform.binaries().home(), home);
        Files.writeString(home.resolve("share/postgresql/extension/colour.control"), "default_version = '1'\n");

        PostgresBinaries binaries = open();

        assertEquals(platform.binaries().version(), binaries.version());
        assertTrue(platform.user().canReach(binaries.home()));
        assertTrue(Files.exists(binaries.extensions().resolve("colour.control")));
        assertTrue(Files.exists(binaries.libraries().resolve("plpgsql.so")));
        Path pgdata = platform.user().createPrivateDirectory(own.resolve("pgdata"));
        Programs.run(
                platform.user()
                        .command(List.of(
                                binaries.program("initdb").toString(),
                                "-D",
                                pgdata.toString(),
                                "--no-sync",
                                "--auth=reject")),
                PostgresProcess.environment(),
                "",
                Duration.ofMinutes(2));
        Files.delete(binaries.extensions().resolve("colour.control"));
        assertTrue(Files.exists(home.resolve("share/postgresql/extension/colour.control")));
    }

    @Test
    void givenDebiansLayout_whenTheSystemOrTheVersionsDirectoryIsNamed_thenItIsFound() throws Exception {
        layOutLikeDebian("17.12 (Debian 17.12-1)");

        PostgresBinaries binaries = open();

        assertEquals("17.12", binaries.version());
        assertTrue(binaries.program("postgres").endsWith("lib/postgresql/17/bin/postgres"));
        assertTrue(binaries.extensions().endsWith("share/postgresql/17/extension"));
        assertEquals(binaries, InstalledPostgres.open(home.resolve("lib/postgresql/17"), own, platform.user()));
    }

    @Test
    void givenAnExtensionThatIsInstalledLater_whenOpenedAgain_thenItIsThereAndTheOldDirectoryIsNot() throws Exception {
        layOutLikeDebian("17.12");
        PostgresBinaries before = open();

        Files.writeString(home.resolve("share/postgresql/17/extension/vector.control"), "default_version = '1'\n");
        PostgresBinaries after = open();

        assertNotEquals(before.home(), after.home());
        assertTrue(Files.exists(after.extensions().resolve("vector.control")));
        assertFalse(Files.exists(before.home()));
    }

    @Test
    void givenWhatCannotBeUsed_whenOpened_thenTheMessageSaysWhy() throws Exception {
        assertRefused("there is no PostgreSQL 17 in " + home);

        layOutLikeDebian("16.4 (Debian 16.4-1)");
        assertRefused("is 16.4, and must be 17");

        Files.delete(home.resolve("lib/postgresql/17/bin/initdb"));
        assertRefused("lacks a program: lib/postgresql/17/bin/initdb");
    }

    private void assertRefused(String why) {
        IOException e = assertThrows(IOException.class, this::open);
        assertTrue(String.valueOf(e.getMessage()).contains(why), e.getMessage());
    }

    private PostgresBinaries open() throws IOException {
        return InstalledPostgres.open(home, own, platform.user());
    }

    private void layOutLikeDebian(String version) throws IOException {
        for (String program : List.of("postgres", "initdb")) {
            Path file = write(
                    "lib/postgresql/17/bin/" + program,
                    "#!/bin/sh\necho '%s (PostgreSQL) %s'\n".formatted(program, version));
            Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
        }
        write("lib/postgresql/17/lib/plpgsql.so", "");
        write("share/postgresql/17/postgres.bki", "");
        write("share/postgresql/17/extension/plpgsql.control", "");
    }

    private Path write(String name, String content) throws IOException {
        Path file = home.resolve(name);
        Files.createDirectories(file.getParent());
        return Files.writeString(file, content);
    }
}
