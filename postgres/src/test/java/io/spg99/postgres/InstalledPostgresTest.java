package io.spg99.postgres;

import static io.spg99.testrules.WaitLimits.HANG;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.file.FileTree;
import io.spg99.postgres.PostgresBinaries.Layout;
import io.spg99.testrules.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Installations are laid out here: of our own programs, or of scripts that say what a PostgreSQL would. */
@Slow.Storage
class InstalledPostgresTest {

    private static final Layout DEBIAN =
            new Layout("lib/postgresql/17/bin", "lib/postgresql/17/lib", "share/postgresql/17");

    private final StartedServers platform = StartedServers.shared();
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
                HANG);
        Files.delete(binaries.extensions().resolve("colour.control"));
        assertTrue(Files.exists(home.resolve("share/postgresql/extension/colour.control")));
    }

    @Test
    void givenDebiansLayout_whenAnyOfItsDirectoriesIsNamed_thenItIsFound() throws Exception {
        layOut(DEBIAN, "17.12 (Debian 17.12-1)");

        PostgresBinaries binaries = open();

        assertEquals("17.12", binaries.version());
        assertTrue(binaries.program("postgres").endsWith("lib/postgresql/17/bin/postgres"));
        assertTrue(binaries.extensions().endsWith("share/postgresql/17/extension"));
        assertEquals(binaries, open(home.resolve("lib/postgresql/17")));
        assertEquals(binaries, open(home.resolve("lib/postgresql/17/bin")));
    }

    @Test
    void givenPgdgsLayout_whenAnyOfItsDirectoriesIsNamed_thenItIsFound() throws Exception {
        layOut(new Layout("pgsql-17/bin", "pgsql-17/lib", "pgsql-17/share"), "17.12");

        PostgresBinaries binaries = open();

        assertEquals(binaries.home().resolve("share/extension"), binaries.extensions());
        assertTrue(Files.exists(binaries.libraries().resolve("pg_stat_statements.so")));
        assertEquals(binaries, open(home.resolve("pgsql-17")));
        assertEquals(binaries, open(home.resolve("pgsql-17/bin")));
    }

    @Test
    void givenAnExtensionThatIsInstalledLater_whenOpenedAgain_thenItIsThereAndTheOldDirectoryIsNot() throws Exception {
        layOut(DEBIAN, "17.12");
        PostgresBinaries before = open();

        Files.writeString(home.resolve("share/postgresql/17/extension/vector.control"), "default_version = '1'\n");
        PostgresBinaries after = open();

        assertNotEquals(before.home(), after.home());
        assertTrue(Files.exists(after.extensions().resolve("vector.control")));
        assertFalse(Files.exists(before.home()));
    }

    @Test
    void givenAnOldPgvector_whenItsBuildIsExamined_thenItsFaultsAreKnownWithoutTheInstallation() throws Exception {
        layOut(DEBIAN, "17.12");
        assertEquals(Optional.empty(), Pgvector.faults(AddedBuild.examine(home, platform.user())));
        write(DEBIAN.shared() + "/extension/vector.control", "default_version = '0.8.1'\n");

        AddedBuild build = AddedBuild.examine(home, platform.user());
        FileTree.delete(home.resolve(DEBIAN.shared()));

        assertTrue(Pgvector.faults(build).orElseThrow().startsWith("in pgvector 0.8.1,"));
    }

    @Test
    void givenDebiansBuildIsAddedWhileANodeRuns_whenItGetsAnExtension_thenRunningServersKeepTheirFiles()
            throws Exception {
        layOut(DEBIAN, "17.12");
        AddedBuild debian = AddedBuild.examine(home, platform.user());
        Path directory = platform.directory("builds");
        try (PostgresBuilds builds = new PostgresBuilds(
                platform.binaries(),
                platform::binaries,
                new BuildDirectories(List.of(directory)),
                own,
                platform.user())) {
            assertThrows(MissingBuildException.class, () -> builds.named(debian.name()));
            assertEquals(Set.of(debian.name()), builds.missing());

            Files.createSymbolicLink(directory.resolve("debian"), debian.home());
            Path broken = Files.createSymbolicLink(directory.resolve("broken"), home.resolve("nowhere"));
            Files.createSymbolicLink(directory.resolve("client-18"), home.resolve("nowhere"));
            PostgresBinaries before = builds.named(debian.name());
            Files.writeString(home.resolve("share/postgresql/17/extension/vector.control"), "default_version = '1'\n");

            assertEquals(Optional.of(debian.name()), builds.forNewDatabases(build -> true));
            assertTrue(Files.exists(builds.named(debian.name()).extensions().resolve("vector.control")));
            assertTrue(Files.exists(before.program("postgres")));
            assertEquals(Set.of(), builds.missing());
            assertEquals(Set.of(broken), builds.unusable().keySet());
        }
    }

    @Test
    void givenAnOpenedInstallation_whenForgotten_thenOnlyThePlatformsDirectoryIsRemoved() throws Exception {
        layOut(DEBIAN, "17.12");
        PostgresBinaries binaries = open();

        assertTrue(InstalledPostgres.forget(own));

        assertFalse(Files.exists(binaries.home()));
        assertFalse(InstalledPostgres.forget(own));
        assertEquals(binaries, open());
    }

    @Test
    void givenWhatCannotBeUsed_whenOpened_thenTheMessageSaysWhy() throws Exception {
        assertRefused(home.resolve("nowhere"), "nowhere is not a directory");
        assertRefused(home, "there is no PostgreSQL 17 in " + home + ": ");

        layOut(new Layout("lib/postgresql/15/bin", "lib/postgresql/15/lib", "share/postgresql/15"), "15.18");
        assertRefused(home, ", only PostgreSQL 15");
        assertRefused(home.resolve("lib/postgresql/15"), ", only PostgreSQL 15");

        layOut(DEBIAN, "16.4 (Debian 16.4-1)");
        assertRefused(home, "is 16.4, and must be 17");

        layOut(DEBIAN, "17.12");
        writeProgram(DEBIAN, "initdb", "echo share_path=" + home.resolve(DEBIAN.shared()));
        assertRefused(home, "is not relocatable");

        Files.delete(home.resolve("lib/postgresql/17/lib/pg_stat_statements.so"));
        assertRefused(home, "lacks the contrib extensions");

        writeProgram(DEBIAN, "postgres", "echo libicuuc.so.76 is missing; exit 127");
        assertRefused(home, "libicuuc.so.76 is missing");

        Files.delete(home.resolve("lib/postgresql/17/bin/initdb"));
        assertRefused(home, "lacks a program: lib/postgresql/17/bin/initdb");
    }

    @Test
    void givenWhatTheServersUserCannotRead_whenOpened_thenTheMessageNamesIt() throws Exception {
        layOut(DEBIAN, "17.12");
        Path control = home.resolve("share/postgresql/17/extension/pg_stat_statements.control");
        Files.setPosixFilePermissions(control, Set.of());
        assertRefused(home, "user " + platform.user().name() + ", which has no access to " + control + ": ");

        // Root may enter any directory, and PostgreSQL runs as another user then.
        if (platform.user().switched()) {
            Files.setPosixFilePermissions(home, PosixFilePermissions.fromString("rwx------"));
            assertRefused(home, "has no access to " + home + ": ");
        }
    }

    @Test
    void givenAProgramOfConda_whenItsPrefixIsReplaced_thenItsSizeAndItsOtherStringsStay() throws Exception {
        String program = "x\0/env/share" + "\0".repeat(252) + "y\0/env/share\0/env/etc" + "\0".repeat(252);
        CondaPrefix prefix = new CondaPrefix("/env");

        byte[] replaced = prefix.replace(program.getBytes(UTF_8), Path.of("/data/own"));

        assertEquals(
                "x\0/data/own/share" + "\0".repeat(247) + "y\0/env/share\0/env/etc" + "\0".repeat(252),
                new String(replaced, UTF_8));
        IOException e = assertThrows(IOException.class, () -> prefix.replace(replaced, Path.of("/d".repeat(128))));
        assertTrue(String.valueOf(e.getMessage()).contains("shorter data directory"), e.getMessage());
    }

    private void assertRefused(Path named, String why) {
        IOException e = assertThrows(IOException.class, () -> open(named));
        assertTrue(String.valueOf(e.getMessage()).contains(why), e.getMessage());
    }

    private PostgresBinaries open() throws IOException {
        return open(home);
    }

    private PostgresBinaries open(Path named) throws IOException {
        return InstalledPostgres.open(named, PostgresMajor.BUNDLED, own, platform.user());
    }

    /** Like the real one, this initdb looks for its files relative to its own place. */
    private void layOut(Layout layout, String version) throws IOException {
        writeProgram(layout, "postgres", "echo 'postgres (PostgreSQL) " + version + "'");
        Path shared = Path.of(layout.programs()).relativize(Path.of(layout.shared()));
        writeProgram(layout, "initdb", "echo \"share_path=${0%/*}/" + shared + "\"");
        write(layout.shared() + "/postgres.bki", "");
        for (String extension : List.of("plpgsql", "pg_stat_statements")) {
            write(layout.libraries() + "/" + extension + ".so", "");
            write(layout.shared() + "/extension/" + extension + ".control", "");
        }
    }

    private void writeProgram(Layout layout, String name, String script) throws IOException {
        Path file = write(layout.programs() + "/" + name, "#!/bin/sh\n" + script + "\n");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    private Path write(String name, String content) throws IOException {
        Path file = home.resolve(name);
        Files.createDirectories(file.getParent());
        return Files.writeString(file, content);
    }
}
