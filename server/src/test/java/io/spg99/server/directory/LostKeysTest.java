package io.spg99.server.directory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.spg99.base.file.FileTree;
import io.spg99.base.input.Ports;
import io.spg99.base.input.UserError;
import io.spg99.operations.pki.PlatformPki;
import io.spg99.operations.rotation.MasterKeyFiles;
import io.spg99.server.dev.DevPlatform;
import io.spg99.server.dev.FirstDatabase;
import io.spg99.server.dev.StockOptions;
import io.spg99.server.machine.ClusterNode;
import io.spg99.server.settings.NodeRole;
import io.spg99.server.settings.RoleCertificates;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A start creates keys only in a new directory. */
class LostKeysTest {

    @TempDir
    private Path directory;

    private final List<String> said = new ArrayList<>();
    private Path data;

    @BeforeEach
    void makeKeys() throws IOException {
        data = directory.resolve("data");
        try (NodeDirectory opened = open()) {
            new MasterKeyFiles(data).open();
            PlatformPki.open(opened.pki(), Clock.systemUTC());
        }
    }

    /** A start sets it. */
    @AfterEach
    void forgetLogDirectory() {
        System.clearProperty("spg99.log.dir");
    }

    private NodeDirectory open() {
        return NodeDirectory.open(NodeDirectory.lock(data), false);
    }

    private void use() throws IOException {
        Files.createDirectories(data.resolve("safekeepers/sk1/timelines"));
    }

    private void assertRefusedWithout(String file, Executable start) {
        String message = assertThrows(UserError.class, start).toString();
        assertTrue(message.contains(data.resolve(file) + " is missing"), message);
        assertFalse(Files.exists(data.resolve(file)));
    }

    private void startDev() throws IOException {
        DevPlatform.start(
                        new DevPlatform.Options(
                                data, 0, 0, DevPlatform.Safekeepers.INSIDE, 0, "5m", ConfigFactory.empty(), false),
                        FirstDatabase.demo(Optional.empty()),
                        new StockOptions(Map.of(), List.of(), Optional.empty()),
                        said::add)
                .stop();
    }

    /** The other seed is down. */
    private void startNode(String role) throws IOException {
        try (Socket otherSeed = new Socket()) {
            otherSeed.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            int port = Ports.requireFree("127.0.0.1", 0, "");
            Path file = Files.writeString(
                    directory.resolve("node.conf"), """
                    spg99.node { roles = [%1$s], data = "%2$s" }
                    spg99 { address.advertise = "127.0.0.1", status.port = 0, control.port = 0 }
                    spg99.cluster { port = %3$d, seeds = ["127.0.0.1:%3$d", "127.0.0.1:%4$d"] }
                    """.formatted(role, data, port, otherSeed.getLocalPort()));
            ClusterNode.run(file, said::add);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"secrets/master.key", "pki/ca.key", "pki/ca.crt"})
    void devRefusesToStartWithout(String file) throws IOException {
        use();
        Files.delete(data.resolve(file));

        assertRefusedWithout(file, this::startDev);
    }

    @ParameterizedTest
    @ValueSource(strings = {"secrets/master.key", "pki/ca.crt"})
    void theFirstControlNodeRefusesToStartWithout(String file) throws IOException {
        use();
        Files.delete(data.resolve(file));

        assertRefusedWithout(file, () -> startNode("control"));
    }

    @Test
    void aComputeNodeDoesNotInventThePlatformsId() throws IOException {
        PlatformPki pki = PlatformPki.open(data.resolve("pki"), Clock.systemUTC());
        for (String name : RoleCertificates.names(List.of(NodeRole.COMPUTE))) {
            pki.internal(name);
        }
        FileTree.delete(data.resolve("secrets"));

        assertRefusedWithout("secrets/system.timeline", () -> startNode("compute"));
    }

    private String ensure() throws IOException {
        try (NodeDirectory opened = open()) {
            return FirstKeys.ensure(opened, said::add).fingerprint();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"safekeepers/sk2/timelines", "objects/system", "nodes.json", "controls", "catalog.opened"})
    void givenThatAllKeysAreLost_thenAnySignOfUseStopsTheStart(String sign) throws IOException {
        FileTree.delete(data.resolve("secrets"));
        FileTree.delete(data.resolve("pki"));
        Files.createDirectories(data.resolve(sign));

        assertRefusedWithout("secrets/master.key", this::ensure);
        assertFalse(PlatformPki.isIn(data.resolve("pki")));
    }

    @Test
    void aFirstStartThatWasKilledAfterAnyOfItsFilesIsRepeated() throws IOException {
        List<String> newestFirst = List.of("pki/ca.crt", "pki/ca.key", "secrets/master.key");
        for (int missing = 0; missing <= newestFirst.size(); missing++) {
            for (String file : newestFirst.subList(0, missing)) {
                Files.delete(data.resolve(file));
            }

            assertEquals(ensure(), ensure());
            assertTrue(PlatformPki.isWholeIn(data.resolve("pki")));
        }
        assertEquals(List.of(), said);
    }

    @Test
    void aCaThatIsLostAsAWholeIsReplacedWithAWarning() throws IOException {
        String masterKey = ensure();
        use();
        FileTree.delete(data.resolve("pki"));

        assertEquals(masterKey, ensure());
        assertTrue(said.getFirst().contains("a new one was created"), said::toString);
    }
}
