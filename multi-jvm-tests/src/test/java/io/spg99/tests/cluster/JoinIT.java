package io.spg99.tests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.MachineProcess;
import io.spg99.harness.client.PrintedDsn;
import io.spg99.harness.process.ReservedPorts;
import io.spg99.testrules.LongRunning;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * A platform of five machines, each with an address and a directory of its own, from the first node to the first query.
 * It needs no root. {@code ThreeMachinesIT} and {@code ClusterIT} make the same checks.
 */
@LongRunning
@Isolated
@Slow.Cluster
class JoinIT {

    private static final Path LAUNCHER = Path.of("..", "spg99").toAbsolutePath().normalize();

    private final List<MachineProcess> machines = new ArrayList<>();
    private Path directory;
    private String ports;
    private MachineProcess first;

    @BeforeEach
    void makeDirectory() throws IOException {
        directory = DevProcess.temporaryDirectory();
        int cluster = ReservedPorts.next();
        ports = """
                spg99.cluster { port = %d, seeds = ["127.0.0.11:%d"] }
                spg99 { control.port = %d, status.port = %d, gateway.port = %d, safekeeper.port = %d }
                """.formatted(
                        cluster,
                        cluster,
                        ReservedPorts.next(),
                        ReservedPorts.next(),
                        ReservedPorts.next(),
                        ReservedPorts.next());
        first = machine("db1", 11, "control, compute");
    }

    @AfterEach
    void endEverything() throws IOException {
        machines.forEach(MachineProcess::stop);
        machines.forEach(MachineProcess::close);
        FileTree.delete(directory);
    }

    private MachineProcess machine(String name, int address, String roles, String... more) throws IOException {
        MachineProcess machine = MachineProcess.make(
                directory,
                name,
                ports
                        + "spg99 { node.roles = [%s], address.advertise = 127.0.0.%d }\n".formatted(roles, address)
                        + String.join("\n", more));
        machines.add(machine);
        return machine;
    }

    /** {@code ./spg99} on the first machine; its output. */
    private String client(String input, String... words) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(LAUNCHER.toString()));
        command.addAll(List.of(words));
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectError(directory.resolve("err").toFile());
        List.of("SPG99_URL", "SPG99_TOKEN", "SPG99_PROFILE", "XDG_CONFIG_HOME").forEach(builder.environment()::remove);
        builder.environment().put("HOME", directory.toString());
        builder.environment().put("SPG99_NODE_DATA", first.data().toString());
        Process client = builder.start();
        try (OutputStream in = client.getOutputStream()) {
            in.write(input.getBytes(StandardCharsets.UTF_8));
        }
        String out = new String(client.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertTrue(client.waitFor(WaitLimits.HANG_SECONDS, TimeUnit.SECONDS), out);
        assertEquals(0, client.exitValue(), out + Files.readString(directory.resolve("err")));
        return out.strip();
    }

    private String join(MachineProcess machine, String roles) throws IOException, InterruptedException {
        String token = client("", "token", "create", "--roles", roles);
        MachineProcess.Joined joined = machine.join(token);
        assertEquals(0, joined.exitCode(), joined.output());
        return token;
    }

    private String query(MachineProcess gateway, String sql) throws Exception {
        return PrintedDsn.parse(
                        client("", "dsn", "acme/shop", "-o", "json"),
                        gateway.data().resolve("pki/ca.crt"))
                .query(sql);
    }

    @Test
    void givenOneMachine_whenOthersJoinWithTokens_thenTheyServeADatabase() throws Exception {
        first.start();
        first.await("Waiting for two of the three Safekeepers", WaitLimits.HANG);

        List<String> tokens = new ArrayList<>();
        for (int number = 1; number <= 3; number++) {
            String roles = number == 1 ? "safekeeper,pageserver" : "safekeeper";
            MachineProcess machine = machine("wal" + number, 11 + number, roles, "spg99.safekeeper.id = sk" + number);
            tokens.add(join(machine, roles));
            // All see the same object storage.
            FileTree.delete(machine.data().resolve("objects"));
            Files.createSymbolicLink(
                    machine.data().resolve("objects"), first.data().resolve("objects"));
            machine.start();
        }
        first.await("This node is ready", WaitLimits.HANG);
        MachineProcess gateway = machine("gate", 15, "gateway");
        join(gateway, "gateway");
        gateway.start();
        gateway.await("This node is ready", WaitLimits.HANG);

        client("", "tenant", "create", "acme");
        client("", "db", "create", "acme/shop");
        assertEquals("42", query(gateway, "SELECT 42"));

        MachineProcess.Joined again =
                machine("late", 16, "safekeeper", "spg99.safekeeper.id = sk1").join(tokens.get(0));
        assertEquals(1, again.exitCode(), again.output());
        assertTrue(again.output().contains("was already used at"), again.output());

        MachineProcess second = machine("db2", 17, "control");
        join(second, "control");
        for (String secret : List.of("pki/ca.key", "secrets/master.key", "secrets/api.key")) {
            assertEquals(
                    Files.readString(first.data().resolve(secret)),
                    Files.readString(second.data().resolve(secret)),
                    secret);
            assertFalse(Files.exists(gateway.data().resolve(secret)), secret);
        }

        JsonNode access =
                new ObjectMapper().readTree(first.data().resolve("dev.json").toFile());
        client(
                access.path("api_key").asText(),
                "login",
                access.path("api_url").asText(),
                "--ca",
                gateway.data().resolve("pki/ca.crt").toString(),
                "--name",
                "cluster");
        assertTrue(client("", "--profile", "cluster", "db", "list").contains("shop"));
    }
}
