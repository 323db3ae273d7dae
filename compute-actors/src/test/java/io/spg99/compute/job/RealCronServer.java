package io.spg99.compute.job;

import static io.spg99.testrules.WaitLimits.HANG;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.postgres.Programs;
import io.spg99.testsupport.TestServers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Debian 13's PostgreSQL with the real pg_cron in the database postgres. It starts no job. */
final class RealCronServer implements AutoCloseable {

    private static final Path PACKAGES = Path.of(System.getProperty("spg99.tools"), "debian-extensions", "usr");

    final Path socket;

    private final Path pgdata;

    RealCronServer() throws IOException {
        TestServers servers = TestServers.shared();
        assumeTrue(servers.user().switched(), "needs root, for a namespace");
        assumeTrue(
                Files.exists(PACKAGES.resolve("lib/postgresql/17/lib/pg_cron.so")),
                "Debian's pg_cron is missing: run .ci/install as root");
        pgdata = servers.user().createPrivateDirectory(servers.directory("cron").resolve("pgdata"));
        socket = pgdata.resolve(".s.PGSQL.5432");
        run("initdb", "--username=" + CronServer.SUPERUSER, "--auth=trust", "--no-sync", "--locale=C");
        String options = "-c fsync=off -c jit=off -c shared_preload_libraries=pg_cron -c cron.launch_active_jobs=off";
        run("pg_ctl", "start", "--log=" + pgdata.resolve("log"), "--options=-h '' -k " + pgdata + " " + options);
    }

    /** The program sees Debian's files in /usr, above this machine's own. */
    private void run(String program, String... arguments) throws IOException {
        List<String> own = new ArrayList<>(List.of("/usr/lib/postgresql/17/bin/" + program, "--pgdata=" + pgdata));
        own.addAll(List.of(arguments));
        List<String> command = new ArrayList<>(List.of(
                "unshare",
                "--mount",
                "sh",
                "-c",
                "cd / && mount -t overlay overlay -o \"lowerdir=$0:/usr\" /usr && exec \"$@\"",
                PACKAGES.toString()));
        command.addAll(TestServers.shared().user().command(own));
        Programs.run(command, Map.of("PATH", "/usr/bin:/bin"), "", HANG);
    }

    @Override
    public void close() throws IOException {
        run("pg_ctl", "stop", "--mode=immediate");
    }
}
