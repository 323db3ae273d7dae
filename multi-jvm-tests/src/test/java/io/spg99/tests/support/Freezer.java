package io.spg99.tests.support;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.github.luben.zstd.ZstdOutputStream;
import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.JavaProcess;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.tests.deployment.UpgradeIT;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/**
 * Adds the previous release to the directories of {@code FrozenDataIT}. No build runs this class. Run it once for each
 * release, with that release's newest format, as in {@code ./run-test Freezer -Dspg99.freeze=18}. Then add that number to
 * {@code FrozenDataIT.formats}.
 */
class Freezer {

    /** The three Safekeepers and the copy of the bucket repeat each other within 128 MiB. */
    private static final int WINDOW_LOG = 27;

    /** Caches, logs, and the addresses of the run. */
    private static final List<String> LEFT_OUT = List.of("postgres", "logs", "dev.json");

    @Test
    void freezeThePreviousRelease() throws Exception {
        int format = Objects.requireNonNull(Integer.getInteger("spg99.freeze"), "-Dspg99.freeze must name the format");
        Path archive = Path.of("src/test/resources" + FrozenData.resource(format));
        assertFalse(Files.exists(archive), "a frozen directory is never replaced: " + archive);
        String release = InstalledTools.previousRelease();
        FrozenData frozen =
                new FrozenData(format, DevProcess.temporaryDirectory(), JsonNodeFactory.instance.objectNode());
        try {
            fillAndStop(frozen, release);
            if (format >= 9) {
                copyBucket(frozen, release);
            }
            fillAndKill(frozen, release);
            pack(frozen, archive);
        } finally {
            FileTree.delete(frozen.directory());
        }
    }

    private static void fillAndStop(FrozenData frozen, String release) throws Exception {
        // A deleted database must still be there in many years.
        List<String> options = frozen.format() < 7 ? List.of() : List.of("-Dspg99.lifecycle.keep-deleted=36500d");
        List<String> dev = List.of("dev", "--data=" + frozen.data(), "--http-port=0", "--gateway-port=0");
        try (DevProcess old = DevProcess.ready(JavaProcess.start(List.of(), release, options, dev), frozen.data())) {
            frozen.notes()
                    .put("user", old.user())
                    .put("password", old.password())
                    .put("api_key", old.get("api_key"));
            fill(frozen, old, "stopped");
            if (frozen.ledgers().contains("branch")) {
                BucketRecovery.branch(old, "stopped", "branch");
                finish(frozen, old, "branch");
            }
            for (UpgradeSteps steps : frozen.features()) {
                steps.beforeUpgrade(old);
            }
            if (frozen.format() >= 9) {
                BucketRecovery.branch(old, "app", "preview");
            }
            // Otherwise each opening of the directory would wake them.
            for (JsonNode database :
                    old.api().get("/v2/tenants/demo/dbs").body().required("items")) {
                old.api().stop("demo", database.required("name").asText());
            }
        }
    }

    private static void copyBucket(FrozenData frozen, String release) throws Exception {
        List<String> pass = List.of("backup", "copy", "--data=" + frozen.data(), "--to=" + frozen.copy(), "--wait=0");
        BucketRecovery.succeed(JavaProcess.start(List.of(), release, List.of(), pass));
    }

    private static void fillAndKill(FrozenData frozen, String release) throws Exception {
        try (DevProcess old = DevProcess.startOtherBuild(release, frozen.data())) {
            Lsn committed = fill(frozen, old, "killed");
            TimelineId timeline = new TimelineId(
                    old.api().database("demo", "killed").required("timeline_id").asText());
            old.kill();
            new SnapshotStore(LocalObjectStore.forReading(frozen.data().resolve("objects")), timeline)
                    .newest()
                    .ifPresent(snapshot -> assertTrue(snapshot.end().isBefore(committed), "a snapshot has the ledger"));
        }
    }

    /** Returns the end of the ledger's WAL. */
    private static Lsn fill(FrozenData frozen, DevProcess old, String database) throws Exception {
        UpgradeIT.fill(old, database).verify();
        Lsn committed;
        try (Connection connection = old.connect(database)) {
            committed = Lsn.parse(FirstColumn.text(connection, "SELECT pg_current_wal_lsn()"));
        }
        execute(old, database, "CREATE USER %s; GRANT SELECT ON ledger, account TO %1$s".formatted(FrozenData.ROLE));
        finish(frozen, old, database);
        return committed;
    }

    /** Gives the database a row and a password of its own, and notes the rows that the role then reads. */
    private static void finish(FrozenData frozen, DevProcess old, String database) throws SQLException {
        execute(old, database, "INSERT INTO ledger (amount) VALUES (hashtext(current_database()))");
        execute(
                old,
                database,
                "ALTER ROLE %s PASSWORD '%s'".formatted(FrozenData.ROLE, FrozenData.passwordOfRole(database)));
        try (Connection role = frozen.connectAsRole(old.jdbcUrl(database), database)) {
            frozen.notes().put(database, FrozenData.digest(role));
        }
    }

    private static void execute(DevProcess old, String database, String sql) throws SQLException {
        try (Connection connection = old.connect(database);
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    private static void pack(FrozenData frozen, Path archive) throws Exception {
        Files.writeString(
                frozen.directory().resolve(FrozenData.NOTES), frozen.notes().toPrettyString());
        List<String> command = new ArrayList<>(List.of(
                "tar", "--create", "--sort=name", "--owner=0", "--group=0", "--numeric-owner", "--hard-dereference"));
        LEFT_OUT.forEach(name -> command.add("--exclude=./data/" + name));
        command.add(".");
        Process tar = new ProcessBuilder(command)
                .directory(frozen.directory().toFile())
                .start();
        try (InputStream files = tar.getInputStream();
                OutputStream packed = new ZstdOutputStream(Files.newOutputStream(archive), 19).setLong(WINDOW_LOG)) {
            files.transferTo(packed);
        }
        assertEquals(0, tar.waitFor());
    }
}
