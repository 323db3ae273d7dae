package io.spg99.compute.server;

import static io.spg99.compute.testing.TestClients.ask;
import static io.spg99.compute.testing.TestClients.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.file.FileTree;
import io.spg99.compute.generation.TestDatabase;
import io.spg99.compute.image.BaseImages;
import io.spg99.postgres.InstalledPostgres;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.postgres.PostgresMajor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Extensions that come with a PostgreSQL that an operator has installed. */
class InstalledExtensionsTest {

    @AutoClose("shutdownTestKit")
    private static final ActorTestKit KIT = ActorTestKit.create();

    private final TestDatabase database;
    private final Path home;

    InstalledExtensionsTest() throws Exception {
        database = TestDatabase.onBundledBuild(KIT);
        home = database.platform.directory("installed");
        FileTree.link(database.binaries.home(), home);
        for (String name : List.of("vector", "chosen", "other")) {
            Path extensions = home.resolve("share/postgresql/extension");
            Files.writeString(extensions.resolve(name + ".control"), "default_version = '1'\nrelocatable = true");
            Files.writeString(
                    extensions.resolve(name + "--1.sql"),
                    "CREATE FUNCTION %s_says() RETURNS text LANGUAGE sql AS $$SELECT 'yes'$$;".formatted(name));
        }
        Files.writeString(home.resolve("share/postgresql/extension/chosen--1.sql"), """
                CREATE TABLE chosen_rules (id serial); CREATE TABLE chosen_internals ();
                SELECT pg_extension_config_dump('chosen_rules', '');
                SELECT pg_extension_config_dump('chosen_rules_id_seq', '');""", StandardOpenOption.APPEND);
        database.binaries = open();
    }

    private PostgresBinaries open() throws IOException {
        return InstalledPostgres.open(
                home, PostgresMajor.BUNDLED, database.platform.directory("binaries"), database.platform.user());
    }

    @Test
    void givenAnInstalledPostgres_thenOwnersCreateWhatIsKnownOrNamedInTheSettings() throws Exception {
        database.settings = database.settings.withExtensions(List.of("chosen"));
        TestDatabase.Run generation = database.start(2);
        try (Connection owner = database.connect(generation.configured().writer())) {
            run(owner, "CREATE EXTENSION vector; CREATE EXTENSION chosen");
            assertEquals("yes yes", ask(owner, "SELECT vector_says() || ' ' || chosen_says()"));
            assertThrows(SQLException.class, () -> run(owner, "CREATE EXTENSION other"));

            // These are the statements of a dump and of a restore.
            run(owner, "INSERT INTO chosen_rules DEFAULT VALUES; SELECT setval('chosen_rules_id_seq', 7)");
            assertEquals("1 7", ask(owner, "SELECT id || ' ' || last_value FROM chosen_rules, chosen_rules_id_seq"));
            assertEquals(
                    "t",
                    ask(
                            owner,
                            "SELECT relacl = initprivs FROM pg_class JOIN pg_init_privs ON objoid = oid WHERE relname = 'chosen_rules'"));
            assertThrows(SQLException.class, () -> run(owner, "TABLE chosen_internals"));
        }
        assertTrue(generation.stop().orderly());
    }

    @Test
    void givenALibraryThatDoesNotLoad_whenAServerIsTried_thenPostgresReasonIsTold() throws Exception {
        Path library = home.resolve("lib/postgresql/pg_stat_statements.so");
        Files.delete(library); // It is a hard link to the file that all tests share.
        Files.writeString(library, "not a library");
        database.binaries = open();
        ComputeNode node = database.node();

        IOException e = assertThrows(IOException.class, () -> node.requireServerStarts(database.image));

        assertTrue(String.valueOf(e.getMessage()).contains("could not load library"), e.getMessage());
    }

    @Test
    void givenAnInstalledPostgresOfTheBundledVersion_whenItsImageIsNamed_thenItIsAnotherOne() throws Exception {
        BaseImages images = new BaseImages(
                database.binaries,
                database.platform.user(),
                database.platform.objects(),
                database.platform.directory("images"));
        assertTrue(images.key().matches("pg17\\.\\d+-installed-icu\\d+-builtin-.*"), images.key());
        assertEquals(database.image, images.key().replaceFirst("-installed-icu\\d+", ""));
    }

    @Test
    void givenANameInTheSettings_whenItIsTakenOutOrWrong_thenItIsForgottenOrRefused() throws Exception {
        Path control = database.binaries.extensions().resolve("chosen.control");
        OwnerExtensions.allow(database.binaries, List.of("chosen"));
        assertTrue(Files.readString(control).contains("trusted = true"));
        OwnerExtensions.allow(database.binaries, List.of());
        assertFalse(Files.readString(control).contains("trusted"));

        IOException e =
                assertThrows(IOException.class, () -> OwnerExtensions.allow(database.binaries, List.of("../other")));
        assertTrue(String.valueOf(e.getMessage()).contains("name=../other"), e.getMessage());
    }
}
