package io.spg99.snapshot.readthrough;

import static io.spg99.testrules.WaitLimits.HANG;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.base.file.FileTree;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.Programs;
import io.spg99.testrules.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** What one database sorts gives way to the WAL of all others on the same disk. */
@Slow.Storage
class DiskReserveTest {

    private static final int MEGABYTE = 1 << 20;

    /** A disk of the process's own, in the mount namespace that ends with it; of this size a tenth is the reserve. */
    private static final String SMALL_DISK = "mount -t tmpfs -o size=20m tmpfs base && mkdir base/pgsql_tmp base/5"
            + " && cp -r --sparse=always ../shared base && exec env \"$@\"";

    @Test
    void givenADiskWithLittleMoreThanTheReserve_whenASortWritesOn_thenItFindsItFullAndOthersDoNot() throws Exception {
        assumeTrue(mayMount(), "no right to mount: a small disk cannot be made");
        Path root = Files.createTempDirectory(Path.of("/tmp"), "spg99-rt-");
        try {
            Path pgdata = Files.createDirectory(root.resolve("pgdata"));
            Files.createDirectory(pgdata.resolve("base"));
            ReadThroughLibrary library = ReadThroughLibrary.install(root.resolve("lib"));
            Path shared = root.resolve("shared");
            ReadThrough.prepare(shared, new OsUser("self", 0, 0, false), new TreeMap<>(), ReadThroughSettings.DEFAULT);
            Path program = FileCalls.compile(root);
            Map<String, String> environment = library.environment(shared, pgdata);
            try (FileCalls process = FileCalls.start(onSmallDisk(program, environment), pgdata, Map.of())) {
                String sort = process.call("create base/pgsql_tmp/pgsql_tmp1.0");
                String other = process.call("create base/other");

                for (int i = 0; i < 15; i++) {
                    assertEquals(written(MEGABYTE), write(process, other, i));
                }
                assertEquals(written(MEGABYTE), write(process, sort, 0));
                for (int i = 15; i < 18; i++) {
                    assertEquals(written(MEGABYTE), write(process, other, i));
                }

                assertEquals("ENOSPC", write(process, sort, 1), "one megabyte is left");
                assertEquals(
                        written(MEGABYTE / 2),
                        process.call("write " + other + " " + 18L * MEGABYTE + " " + MEGABYTE / 2 + " 1"));
                assertEquals("0", process.call("truncate " + other + " 0"));
                assertEquals(written(MEGABYTE), write(process, sort, 1), "there is room again");
            }
        } finally {
            FileTree.delete(root);
        }
    }

    /** The first access to a hole of a mapped file needs space. Without any, the kernel sends SIGBUS. */
    @Test
    void givenThePresenceMapOnAFullDisk_thenWritesFail_andNoProcessGetsASignal() throws Exception {
        assumeTrue(mayMount(), "no right to mount: a small disk cannot be made");
        Path root = Files.createTempDirectory(Path.of("/tmp"), "spg99-rt-");
        try {
            Path pgdata = Files.createDirectory(root.resolve("pgdata"));
            Path base = Files.createDirectory(pgdata.resolve("base"));
            ReadThrough.prepare(
                    root.resolve("shared"),
                    new OsUser("self", 0, 0, false),
                    new TreeMap<>(Map.of(new RelationFile(5, 100, RelationFile.Fork.MAIN, 0), 8)),
                    ReadThroughSettings.DEFAULT);
            Map<String, String> environment =
                    ReadThroughLibrary.install(root.resolve("lib")).environment(base.resolve("shared"), pgdata);
            try (FileCalls process =
                    FileCalls.start(onSmallDisk(FileCalls.compile(root), environment), pgdata, Map.of())) {
                process.call("open base/5/100");
                String other = process.call("create base/other");
                for (int i = 0; i <= 20; i++) {
                    write(process, other, i);
                }

                for (int relation = 200; relation < 400; relation++) {
                    assertEquals("ENOSPC", write(process, process.call("create base/5/" + relation), 0));
                }

                PresenceMap map = PresenceMap.open(process.directory().resolve("base/shared/map"));
                assertEquals(List.of(), map.used(100), "the agent can read the map, as it does at the server's end");
                assertEquals("0", process.call("truncate " + other + " 0"));
                assertEquals(written(MEGABYTE), write(process, process.call("open base/5/200"), 0));
                assertEquals(1, map.used(100).size(), "blocks are tracked again");
            }
        } finally {
            FileTree.delete(root);
        }
    }

    private static List<String> onSmallDisk(Path program, Map<String, String> environment) {
        List<String> command = new ArrayList<>(List.of("unshare", "--mount", "sh", "-c", SMALL_DISK, "sh"));
        environment.forEach((name, value) -> command.add(name + "=" + value));
        command.add(program.toString());
        return command;
    }

    private static boolean mayMount() {
        try {
            Programs.run(
                    List.of("unshare", "--mount", "mount", "-t", "tmpfs", "tmpfs", "/mnt"),
                    Map.of("PATH", "/usr/bin:/bin"),
                    "",
                    HANG);
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    private static String write(FileCalls process, String fd, int megabyte) throws IOException {
        return process.call("write " + fd + " " + (long) megabyte * MEGABYTE + " " + MEGABYTE + " 1");
    }

    private static String written(int bytes) {
        return Integer.toString(bytes);
    }
}
