package io.spg99.tests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.base.file.FileTree;
import io.spg99.harness.client.ApiClient;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.ledger.Ledger;
import io.spg99.tests.support.InstalledTools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.awaitility.Awaitility;

/** A PostgreSQL build that only db2 has: new databases do not get it, and a database that has it keeps db2 in use. */
final class UnevenBuilds {

    private static final String BUNDLED = "bundled";
    private static final String DATABASES = "/v2/tenants/" + ThreeMachines.TENANT + "/dbs/";

    private final ThreeMachines cluster;
    private final Path installed;
    private final List<String> created = new ArrayList<>();

    UnevenBuilds(ThreeMachines cluster) {
        this.cluster = cluster;
        this.installed = cluster.home(2).resolve("conda");
    }

    /** Leaves the machines without an added build. */
    void createAndDrain() throws Exception {
        Path pgvector = InstalledTools.directory("pgvector");
        assumeTrue(Files.isDirectory(pgvector), "pgvector is not installed: run .ci/install");
        // The servers run as another user, which cannot enter root's home.
        FileTree.link(pgvector, installed);
        add(2);
        await("db2 has created a database", () -> {
            JsonNode database = create();
            assertEquals(BUNDLED, database.path("postgres_build").asText());
            return database.path("worker_id").asText().equals("db2");
        });

        add(1);
        add(3);
        await(
                "new databases get the build",
                () -> !create().path("postgres_build").asText().equals(BUNDLED));
        remove(1);
        remove(3);
        await(
                "health names the build of the sleeping database",
                () -> problems().contains("db1 lacks the PostgreSQL build"));

        drain(created.getLast());

        for (String database : created) {
            cluster.api(1).delete(DATABASES + database + "?force=true&purge=true");
            await(
                    database + " is deleted",
                    () -> cluster.api(1).get(DATABASES + database).status() == 404);
        }
        for (int machine : ThreeMachines.ALL) {
            remove(machine);
        }
    }

    private void drain(String database) throws Exception {
        try (Ledger ledger = cluster.ledger(database, 1)) {
            ledger.createTable();
            ledger.start(1);
            ledger.awaitProgress(5);
            assertEquals(2, cluster.writersMachine(1, database));
            JsonNode generation = generation(database);

            String said = cluster.terminal(1).type("spg99 nodes drain db2", 1);

            assertTrue(said.contains("cannot finish, because a database needs the PostgreSQL build 17-"), said);
            await("health names the drain", () -> problems().contains("the drain of db2 cannot finish"));
            assertEquals(generation, generation(database), "the database was handed from db2 to db2");

            add(1);
            add(3);
            await(
                    "db2 is drained",
                    () -> cluster.api(1)
                            .get("/v2/nodes")
                            .body()
                            .findValuesAsText("state")
                            .contains("drained"));
            ledger.awaitProgress(5);
            assertTrue(cluster.writersMachine(1, database) != 2);
            ledger.stop();
            ledger.verify();
            assertEquals(Map.of(), ledger.failures());
        }
        await("the problems have ended", () -> !problems().contains("build"));
        assertEquals(202, cluster.api(1).post("/v2/nodes/db2/undrain", "").status());
    }

    private JsonNode create() {
        created.add("uneven" + created.size());
        ApiClient.Answer made = cluster.api(1)
                .post(
                        "/v2/tenants/" + ThreeMachines.TENANT + "/dbs",
                        "{\"name\": \"%s\", \"postgres_version\": 17}".formatted(created.getLast()));
        assertEquals(201, made.status(), made::toString);
        return cluster.api(1)
                .awaitDatabase(
                        ThreeMachines.TENANT,
                        created.getLast(),
                        WaitLimits.HANG,
                        view -> view.hasNonNull("postgres_build"));
    }

    private JsonNode generation(String database) {
        return cluster.api(1).database(ThreeMachines.TENANT, database).path("generation");
    }

    private String problems() {
        return cluster.api(1).get("/v2/health").body().path("problems").toString();
    }

    /** Does what {@code spg99 postgres add} does, without the start of a JVM. */
    private void add(int machine) throws IOException {
        Files.createSymbolicLink(
                Files.createDirectories(cluster.terminal(machine).builds()).resolve("conda"), installed);
    }

    private void remove(int machine) throws IOException {
        Files.delete(cluster.terminal(machine).builds().resolve("conda"));
    }

    private static void await(String what, Callable<Boolean> condition) {
        Awaitility.await(what)
                .atMost(WaitLimits.HANG)
                .pollInterval(Duration.ofMillis(500))
                .until(condition);
    }
}
