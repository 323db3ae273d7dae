package io.spg99.compute.image;

import io.spg99.base.file.FileTree;
import io.spg99.base.text.Digests;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.PgControl;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.postgres.PostgresProcess;
import io.spg99.postgres.Programs;
import io.spg99.postgres.WalFiles;
import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.safekeeper.WriterNames;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/** Makes a base image: initdb, then the first databases, the extension and roles in single-user mode. */
record ImageBuilder(PostgresBinaries binaries, OsUser user) {

    private static final Duration DEADLINE = Duration.ofMinutes(2);

    /** From a segment's start to the end of a shutdown checkpoint record behind the page header, aligned to 8 bytes. */
    private static final int FIRST_WAL = 160;

    /** xl_tot_len of that record: 24 bytes of header, 2 of data header, 88 of checkpoint. */
    private static final int CHECKPOINT_RECORD = 114;

    private static final String RELATION_CACHE = "pg_internal.init";

    private static final List<String> INITDB = List.of(
            "--username=" + BaseImages.SUPERUSER,
            "--locale-provider=builtin",
            "--builtin-locale=C.UTF-8",
            "--locale=C",
            // This decides which characters are letters for text search, pg_trgm and ltree.
            "--lc-ctype=C.UTF-8",
            "--encoding=UTF8",
            // The default of 16 MB costs 7 ms at every start, when PostgreSQL copies the segment in which a TLI begins,
            // and
            // four times the space for each generation.
            "--wal-segsize=4",
            "--auth=reject",
            "--no-sync",
            "--no-instructions");

    private static final List<String> SETTINGS = List.of(
            "-c", "fsync=off",
            "-c", "full_page_writes=off",
            "-c", "wal_init_zero=off",
            "-c", "dynamic_shared_memory_type=mmap",
            "-c", "log_min_messages=error",
            "-c", "log_checkpoints=off");

    /**
     * template1 and template0 are not kept, because they would add 15 MB and 600 files to every generation's directory,
     * and PostgreSQL never creates a database there. "postgres" is dropped because users may want that name. The
     * agent's database has a hyphen in its name, which keeps it apart from theirs.
     */
    private static final List<String> IN_TEMPLATE1 = List.of(
            // The extension comes before any ordinary object, so its OIDs are below 16384, and pg_dump leaves it out.
            "CREATE EXTENSION " + Spg99Extension.NAME,
            "CREATE DATABASE " + BaseImages.USER_DATABASE + " TEMPLATE template1",
            "CREATE DATABASE \"" + BaseImages.AGENT_DATABASE + "\" TEMPLATE template0",
            "DROP DATABASE postgres");

    private static final List<String> IN_AGENT_DATABASE = List.of(
            "UPDATE pg_database SET datistemplate = false",
            "DROP DATABASE template1",
            "DROP DATABASE template0",
            "REVOKE ALL ON DATABASE \"" + BaseImages.AGENT_DATABASE + "\" FROM PUBLIC",
            "CREATE ROLE " + WriterNames.SAFEKEEPER_ROLE + " LOGIN REPLICATION",
            // Every writer has this slot from its start, and so keeps its WAL until two Safekeepers have confirmed it.
            "SELECT pg_create_physical_replication_slot('" + WriterNames.QUORUM_SLOT + "', true)",
            // The shutdown checkpoint then begins the next segment.
            "SELECT pg_switch_wal()");

    /** Makes the image's files in {@code pgdata}, which must not exist; its parent must be the PostgreSQL user's. */
    ImageInfo build(String key, Path pgdata) throws ImageBuildException {
        try {
            return runPrograms(key, pgdata);
        } catch (IOException e) {
            throw new ImageBuildException(e);
        }
    }

    void initdb(Path pgdata) throws IOException {
        List<String> initdb = new ArrayList<>(List.of(binaries.program("initdb").toString(), "--pgdata=" + pgdata));
        initdb.addAll(INITDB);
        initdb.addAll(binaries.major().initdbOptions());
        // Single-user mode reads it from the file that initdb writes. The image has no such file.
        initdb.add(PostgresBinaries.INITDB_WITHOUT_HUGE_PAGES);
        run("", initdb);
    }

    /** Makes the data directory that pg_upgrade fills. pg_upgrade creates each database from its template0. */
    void buildUpgradeTarget(Path pgdata) throws IOException {
        initdb(pgdata);
        Spg99Extension.install(binaries);
        // pg_upgrade replaces the status of all transactions, so no row may depend on it.
        singleUser(pgdata, "template0", List.of("CREATE EXTENSION " + Spg99Extension.NAME, "VACUUM FREEZE"));
    }

    private ImageInfo runPrograms(String key, Path pgdata) throws IOException {
        initdb(pgdata);
        Spg99Extension.install(binaries);
        singleUser(pgdata, "template1", IN_TEMPLATE1);
        singleUser(pgdata, BaseImages.AGENT_DATABASE, IN_AGENT_DATABASE);
        ImageInfo info = inspect(key, pgdata);
        strip(pgdata);
        return info;
    }

    private void singleUser(Path pgdata, String database, List<String> statements) throws IOException {
        List<String> command =
                new ArrayList<>(List.of(binaries.program("postgres").toString(), "--single", "-D", pgdata.toString()));
        command.addAll(SETTINGS);
        command.add(database);
        String output = run(String.join("\n", statements) + "\n", command);
        // Single-user mode goes on after an error and exits with 0.
        if (output.contains("ERROR:") || output.contains("FATAL:")) {
            throw new IOException("base image: a statement failed: database=" + database + " output=" + output);
        }
    }

    /** Returns a digest of everything but PostgreSQL that goes into an image. Equal digests mean equal recipes. */
    static String fingerprint() throws IOException {
        String all = List.of(
                        INITDB, SETTINGS, IN_TEMPLATE1, IN_AGENT_DATABASE, RELATION_CACHE, Spg99Extension.contents())
                .toString();
        byte[] hash = Digests.sha256().digest(all.getBytes(StandardCharsets.UTF_8));
        return HexFormat.of().formatHex(hash, 0, 8);
    }

    private String run(String input, List<String> command) throws IOException {
        return Programs.run(user, command, PostgresProcess.environment(), input, DEADLINE);
    }

    /** Checks that the shutdown checkpoint is the first record of a segment, and takes the bytes up to its end. */
    private ImageInfo inspect(String key, Path pgdata) throws IOException {
        PgControl control = PgControl.read(pgdata);
        if (!control.hasDefaultBlockSizes()) {
            throw new IOException("base image: PostgreSQL must be compiled with the default block and segment sizes");
        }
        int segmentSize = control.segmentSize();
        Lsn start = control.checkpoint().segmentStart(segmentSize);
        if (!control.isShutDown()
                || control.timeline() != 1
                || !control.redo().equals(control.checkpoint())
                || control.checkpoint().minus(start) != WalFiles.LONG_HEADER) {
            throw new IOException("base image: expected a shutdown checkpoint at the head of a segment: checkpoint="
                    + control.checkpoint() + " redo=" + control.redo() + " timeline=" + control.timeline()
                    + " shutDown=" + control.isShutDown());
        }
        Path segment =
                pgdata.resolve("pg_wal").resolve(WalFiles.segmentName(1, start.segment(segmentSize), segmentSize));
        byte[] firstWal;
        try (InputStream in = Files.newInputStream(segment)) {
            firstWal = in.readNBytes(FIRST_WAL);
        }
        WalFiles.SegmentHeader header = WalFiles.SegmentHeader.read(firstWal);
        WalFiles.SegmentHeader expected = new WalFiles.SegmentHeader(
                control.major().walMagic(), 1, start, control.systemIdentifier(), segmentSize);
        int recordLength = firstWal[WalFiles.LONG_HEADER] & 0xFF;
        if (!header.equals(expected) || recordLength != CHECKPOINT_RECORD) {
            throw new IOException("base image: unexpected WAL: expected=" + expected + " actual=" + header
                    + " recordLength=" + recordLength);
        }
        return new ImageInfo(
                key,
                binaries.version(),
                control.major().controlVersion(),
                control.major().catalogVersion(),
                control.systemIdentifier(),
                segmentSize,
                start,
                firstWal);
    }

    /** Removes the WAL and the configuration, which each generation gets anew. */
    private static void strip(Path pgdata) throws IOException {
        for (Path file : FileTree.children(pgdata.resolve("pg_wal")).stream()
                .filter(Files::isRegularFile)
                .toList()) {
            Files.delete(file);
        }
        for (String name : List.of(
                "postgresql.conf",
                "postgresql.auto.conf",
                "pg_hba.conf",
                "pg_ident.conf",
                "postmaster.opts",
                BaseImages.STATUS_FILE)) {
            Files.write(pgdata.resolve(name), new byte[0]);
        }
        Files.deleteIfExists(pgdata.resolve("postmaster.pid"));
        // Each start deletes these caches, and a used copy that lacks a file of its image cannot be used again.
        Files.deleteIfExists(pgdata.resolve("global").resolve(RELATION_CACHE));
        for (Path database : FileTree.children(pgdata.resolve("base"))) {
            Files.deleteIfExists(database.resolve(RELATION_CACHE));
        }
    }
}
