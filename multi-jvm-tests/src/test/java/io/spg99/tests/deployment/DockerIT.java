package io.spg99.tests.deployment;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.spg99.testrules.LongRunning;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.deployment.ContainerCases.Call;
import io.spg99.tests.deployment.ContainerCases.Volume;
import io.spg99.tests.faults.support.Neighbours;
import io.spg99.tests.support.InstalledTools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Follows docs/operations/docker.md with a real Docker. All clients are outside the container. It runs alone, because
 * the kernel gives a whole machine of a {@link Lab} only as much CPU time as one busy backend of another test.
 */
@Slow.Deployment
@Isolated
class DockerIT {

    /** It needs escaping in a URI and in a password file. */
    private static final String PASSWORD = "p@ss:w/rd 100%";

    private static final String LOGIN =
            "export POSTGRES_PASSWORD='%1$s' PGPASSWORD='%1$s' PGHOST=127.0.0.1 PGUSER=postgres PGDATABASE=app PGSSLMODE=disable\n"
                    .formatted(PASSWORD);

    /** It gives up before the test does, so that a failure shows the container's log. */
    private static final String UP =
            "docker compose up --wait --wait-timeout %d || { docker compose logs --timestamps; false; }"
                    .formatted(WaitLimits.HANG_SECONDS - 10);

    private static Lab lab;
    private static Machine laptop;

    @BeforeAll
    static void loadImage(TestReporter progress) throws IOException {
        lab = Lab.open();
        lab.share(Packages.image(), "image.tar");
        progress.publishEntry("The image is built.");
        lab.share(Lab.RESOURCES.resolve("clients"), "clients");
        laptop = lab.boot("laptop", 1, "laptop");
        laptop.await("docker info");
        laptop.start("docker load --input /share/image.tar").output(Packages.IMAGE_LIMIT);
    }

    @AfterAll
    static void closeLab() throws IOException {
        if (lab != null) {
            lab.close();
        }
    }

    /** Leaves out the notice that a client gets if its wake is slow. */
    private static String run(String script) throws IOException {
        return laptop.run(LOGIN + script).replaceAll("NOTICE: .* is waking up\n", "");
    }

    private static void assertHas(String expected, String output) {
        assertTrue(output.contains(expected), output);
    }

    @Test
    void composeGivesADatabaseThatIsFilledOnceAndKeptOverARestart() throws IOException {
        lab.share(Packages.DISTRIBUTION.resolveSibling("compose.yaml"), "compose.yaml");
        run("""
                mkdir init
                cp /share/compose.yaml .
                echo 'services: {db: {volumes: ["./init:/docker-entrypoint-initdb.d"]}}' >compose.override.yaml
                echo 'CREATE TABLE step (n serial, name text)' >init/1.sql
                echo "INSERT INTO step (name) VALUES ('gzip')" | gzip >init/2.sql.gz
                cat >init/3.sh <<'END'
                psql -v ON_ERROR_STOP=1 --username "$POSTGRES_USER" --dbname "$POSTGRES_DB" -c "CREATE DATABASE other"
                psql -v ON_ERROR_STOP=1 -c "CREATE USER wiki PASSWORD 'own'" -c "CREATE DATABASE wiki OWNER wiki"
                psql -v ON_ERROR_STOP=1 -c "GRANT ALL ON DATABASE other TO wiki" -c "ALTER DATABASE other SET work_mem = '5MB'"
                spg99 db set demo/other --idle-timeout 7m
                # The published port is still closed.
                pg_isready -h localhost -p 5432 || pg_isready -h /run/postgresql -p 5432 ||
                    psql -c "INSERT INTO step (name) VALUES ('closed')"
                END
                """ + UP);
        String steps = "psql -Atc \"SELECT string_agg(name, ' ' ORDER BY n) FROM step\"";
        assertEquals("gzip closed", run(steps));
        assertEquals(
                "postgres",
                run("psql other -Atc 'SELECT datdba::regrole FROM pg_database WHERE datname = current_database()'"));
        assertEquals("wiki", run("PGPASSWORD=own psql -U wiki wiki -qAtc 'CREATE TABLE page (); SELECT user'"));
        assertEquals("aBc", run("psql -Atc \"SELECT string_agg(s, '' ORDER BY s) FROM unnest('{B,a,c}'::text[]) s\""));
        assertEquals("5MB", run("PGPASSWORD=own psql -U wiki other -Atc 'SHOW work_mem'"));
        // Only Debian's build has the JIT compiler, whose code must call the platform's versions of built-in functions.
        assertEquals("t|t", run("""
                PGOPTIONS='-c jit_above_cost=0' psql -Atc \
                    "SELECT pg_jit_available(), pg_database_size('other') >= 0 FROM generate_series(1, 1)"
                """));
        assertHas("\"7m\"", laptop.run("docker compose exec -T db spg99 db show demo/other -o json"));
        assertHas("password authentication failed", laptop.refusal(LOGIN + "PGPASSWORD=wrong psql -c ''"));
        assertEquals("1", run("docker compose exec -T db psql -U postgres app -Atc 'SELECT 1'"));
        assertEquals("1", run("docker compose exec -T --user postgres db psql app -Atc 'SELECT 1'"));
        assertEquals(
                "2", run("unset PGPASSWORD; psql \"$(docker compose exec -T db spg99 dsn demo/app)\" -Atc 'SELECT 2'"));
        assertThePrintedAddressesWork(run("docker compose logs --no-log-prefix"));
        assertDjangoRunsItsTests();
        assertOrphansAreReaped();

        run("psql -c \"INSERT INTO step (name) VALUES ('kept')\"; docker compose down; " + UP);
        assertEquals("gzip closed kept", run(steps));
        run("docker compose down --volumes");
    }

    private static void assertThePrintedAddressesWork(String log) throws IOException {
        assertHas("without TLS, so others on the network", log);
        assertFalse(log.contains("p@ss") || log.contains("p%40ss") || log.contains("sslrootcert"), log);
        assertHas("psql \"postgres://postgres:PASSWORD@127.0.0.1:5432/app?sslmode=require\"", log);
        assertHas("<title>", run("curl -fsS http://127.0.0.1:8080/"));
        assertHas("BEGIN CERTIFICATE", run("curl -fsS http://127.0.0.1:8080/v2/ca.crt"));
        // The other ports have no TLS, so they stay on the container's loopback address.
        assertEquals(":5432 :8080", run("""
                nsenter --net --target "$(docker inspect --format '{{.State.Pid}}' "$(docker compose ps --quiet)")" ss -Hltn |
                    awk '$4 !~ /127\\.0\\.0\\./ { print $4 }' | grep -o ':[0-9]*$' | sort | paste -sd ' '
                """));
    }

    private static void assertDjangoRunsItsTests() throws IOException {
        assertHas("Ran 3 tests", run("""
                python3 -m django startproject mysite
                cd mysite
                grep -v sslmode /share/clients/python/django_project/database.py >>mysite/settings.py
                cp /share/clients/python/django_project/tests.py .
                PGPORT=5432 python3 manage.py test --parallel 2 --noinput
                """));
    }

    private static void assertOrphansAreReaped() throws IOException {
        String orphan = run("docker compose exec -T db sh -c 'sleep 1 >/dev/null 2>&1 & echo $!'");
        laptop.await(LOGIN + "docker compose exec -T db sh -c 'test ! -e /proc/%s'".formatted(orphan));
    }

    /** Makes a project of Compose, and returns the line that enters it. */
    private static String project(Volume volume) throws IOException {
        String enter = "cd " + laptop.run("mktemp -d -p /srv project-XXXXXXXX") + "\n";
        laptop.run(enter + """
                %s
                cat >compose.yaml <<'END'
                services: {db: {image: "${IMAGE:-spg99}", pull_policy: never, environment: {POSTGRES_PASSWORD: "${PASSWORD:-secret}", POSTGRES_DB: app}}}
                volumes: {data: {}}
                END
                cat >compose.override.yaml <<'END'
                {services: {db: {%s}}}
                END
                """.formatted(volume.before(), volume.service()));
        return enter;
    }

    private static void write(String project) throws IOException {
        laptop.run(project + UP
                + "\ndocker compose exec -T db psql app -c 'CREATE TABLE kept AS SELECT generate_series(1, 100000) n'");
    }

    /** The password of a later start must not matter. */
    private static void assertKeptOverDownAndUp(String project) throws IOException {
        laptop.run(project + "export PASSWORD=another; docker compose down; " + UP);
        assertHas(
                "5000050000",
                laptop.run(project + "docker compose exec -T db psql app -Atc 'SELECT sum(n) FROM kept'"));
        assertHas("does not match the existing data", laptop.run(project + "docker compose logs"));
    }

    @Test
    void aComposeFileForThePostgresImageWorks() throws IOException {
        String project = project(ContainerCases.DEMANDING);
        write(project);
        assertKeptOverDownAndUp(project);
        assertAll(ContainerCases.questions().stream()
                .map(call -> () ->
                        assertAll(call.name(), () -> assertHas(call.expected(), laptop.run(project + call.script())))));
        laptop.run(project + "docker compose down --volumes");
    }

    @ParameterizedTest
    @MethodSource("io.spg99.tests.deployment.ContainerCases#refusals")
    void aStartThatCannotSucceedEndsAndSaysWhy(Call call) throws IOException {
        assertHas(call.expected(), laptop.refusal(call.script()));
    }

    @ParameterizedTest
    @MethodSource("io.spg99.tests.deployment.ContainerCases#places")
    void theDataGoesWhereItOutlastsTheContainer(Call call) throws IOException {
        assertHas(call.expected(), laptop.run(call.script()));
    }

    @ParameterizedTest
    @LongRunning
    @MethodSource("io.spg99.tests.deployment.ContainerCases#volumes")
    void aVolumeKeepsTheData(Volume volume) throws IOException {
        String project = project(volume);
        write(project);
        assertKeptOverDownAndUp(project);
        laptop.run(project + "docker compose down --volumes");
    }

    @Test
    @LongRunning
    void theDataOfThePreviousImageOpens(TestReporter progress) throws IOException {
        Path image = Packages.previousImage();
        String tag = Packages.PREVIOUS;
        progress.publishEntry("The image is built: " + image);
        lab.share(image, tag + ".archive");
        laptop.start("docker load --input /share/%s.archive; docker tag spg99:%s spg99"
                        .formatted(tag, Packages.version()))
                .output(Packages.IMAGE_LIMIT);
        for (String path : List.of("/var/lib/spg99", "/var/lib/postgresql/data")) {
            progress.publishEntry(path);
            String project = project(new Volume(path, "", "volumes: [data:%s]".formatted(path)));
            write(project + "export IMAGE=spg99:" + tag + "\n");
            laptop.run(project + "docker compose exec -T db psql app -c 'CREATE DATABASE copy TEMPLATE app'");
            laptop.run(project + UP);
            assertKeptOverDownAndUp(project);
            assertHas(
                    "100000",
                    laptop.run(project + "docker compose exec -T db psql copy -Atc 'SELECT count(*) FROM kept'"));
            laptop.run(project + "docker compose down --volumes");
        }
    }

    /** The quota is below the machine's CPUs, so a busy database could use it up on any of them. */
    @Test
    void underACpuLimit_oneDatabaseCannotStopTheOthers() throws IOException {
        laptop.run("""
                docker run --detach --name shared --cpus 1.5 --tmpfs /var/lib/spg99:exec,size=%dm -e POSTGRES_PASSWORD=secret \\
                    -e SPG99_JAVA_OPTS='%s' -p 127.0.0.1:25432:5432 -p 127.0.0.1:28080:8080 spg99
                """.formatted(Neighbours.DISK_MEGABYTES, String.join(" ", Neighbours.SETTINGS)));
        try {
            laptop.await("pg_isready -h 127.0.0.1 -p 25432 || { docker logs shared; false; }");
            ProcessBuilder clients = new ProcessBuilder(
                    "nsenter",
                    "--net",
                    "--target=" + laptop.init(),
                    Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                    "-XX:TieredStopAtLevel=1",
                    "-cp",
                    System.getProperty("java.class.path"),
                    Neighbours.class.getName(),
                    "http://127.0.0.1:28080",
                    "127.0.0.1:25432");
            JsonNode dev =
                    new ObjectMapper().readTree(laptop.run("docker exec shared cat /var/lib/spg99/.spg99/dev.json"));
            clients.environment().put("SPG99_TOKEN", dev.required("api_key").asText());
            LabCommand.start(clients).output(WaitLimits.HANG.multipliedBy(3));
        } finally {
            laptop.run("docker rm --force shared");
        }
    }

    @Test
    void testcontainersTakesTheImageForPostgres() throws IOException {
        Path libraries = InstalledTools.directory("clients/testcontainers/lib");
        assumeTrue(Files.isDirectory(libraries), "Testcontainers is not installed: run .ci/install");
        lab.share(libraries, "testcontainers");
        lab.share(Path.of(System.getProperty("java.home")), "jdk");

        // Its checks and its cleaner would need images from a registry.
        assertHas("connected as test to test", laptop.run("""
                export TESTCONTAINERS_RYUK_DISABLED=true TESTCONTAINERS_CHECKS_DISABLE=true
                /share/jdk/bin/java -XX:TieredStopAtLevel=1 -cp '/share/testcontainers/*' /share/clients/testcontainers/Example.java
                """));
    }

    @Test
    void aFailedScriptEndsTheContainer_andTheNextStartBeginsAgain() throws IOException {
        assertHas(
                "POSTGRES_PASSWORD is not set",
                laptop.refusal("docker run --rm -e POSTGRES_HOST_AUTH_METHOD=trust spg99"));
        // The user's ID is in no file of the image, as when a pod's is changed.
        String failure = laptop.refusal("""
                mkdir -m 777 failing data
                printf secret >failing/password
                echo 'CREATE TABLE item (id int); SELECT mistake' >failing/1.sql
                docker run --name again --user 4242 -p 15432:5432 -e POSTGRES_USER=shop \\
                    -e POSTGRES_PASSWORD_FILE=/docker-entrypoint-initdb.d/password \\
                    -v "$PWD/failing:/docker-entrypoint-initdb.d" -v "$PWD/data:/var/lib/spg99" spg99
                """);
        assertHas("column \"mistake\" does not exist", failure);

        laptop.run("sed -i s/mistake/1/ failing/1.sql; docker start again");
        laptop.await(
                "test \"$(docker inspect --format '{{.State.Health.Status}}' again)\" = healthy || { docker logs again; false; }");
        String query = "psql 'postgres://shop:secret@127.0.0.1:15432/shop?sslmode=%s' -Atc 'SELECT count(*) FROM item'";
        assertEquals("0", run(query.formatted("require")));
        assertHas("encrypted connections only", laptop.refusal(query.formatted("disable")));
        assertEquals(
                Packages.version(),
                laptop.run(
                        "docker inspect --format '{{index .Config.Labels \"org.opencontainers.image.version\"}}' again"));
        assertEquals("143", laptop.run("docker stop -t 60 again >/dev/null; docker wait again"));
    }
}
