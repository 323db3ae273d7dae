package io.spg99.operations.rotation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.control.cluster.KeyRotation;
import io.spg99.control.cluster.KeyRotation.CaStep;
import io.spg99.control.cluster.KeyRotation.Status;
import io.spg99.control.cluster.KeyRotation.Wait;
import io.spg99.operations.pki.CaFiles;
import io.spg99.operations.pki.IssuedIdentities;
import io.spg99.operations.pki.Pem;
import io.spg99.operations.pki.PlatformPki;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Seed;
import io.spg99.testrules.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Rotations on two control nodes and a Gateway. After every step, the platform must still work. */
@Slow.Cluster
class RotationTest {

    @TempDir
    private Path root;

    private TestNodes nodes;
    private RotationCoordinator coordinator;

    /** The master key that the catalog's secrets need. */
    private String sealedWith;

    private String recordedCa = "";

    @BeforeEach
    void makePlatform() throws IOException {
        nodes = new TestNodes(root, "db1");
        nodes.join("db2", true);
        nodes.join("gw", false);
        sealedWith = nodes.masterKey("db1").current().fingerprint();
        nodes.after = (node, step) -> assertWorks();
        nodes.catalogNeeds = key -> CompletableFuture.completedStage(key.equals(sealedWith));
        coordinator = new RotationCoordinator(
                nodes,
                (old, next) -> {
                    sealedWith = next;
                    return CompletableFuture.completedStage(next);
                },
                next -> {
                    recordedCa = next;
                    return CompletableFuture.completedStage(next);
                },
                Runnable::run);
    }

    private void assertWorks() {
        Collection<KeyState> states = nodes.reported();
        for (KeyState node : states) {
            assertTrue(!node.isControl() || node.masterKeys().contains(sealedWith), states::toString);
            states.forEach(other -> assertTrue(node.cas().containsAll(other.issuers()), states::toString));
        }
    }

    private static Status get(CompletionStage<Status> stage) {
        return stage.toCompletableFuture().join();
    }

    private static String refusal(CompletionStage<Status> stage) {
        Throwable cause =
                assertThrows(CompletionException.class, () -> get(stage)).getCause();
        return assertInstanceOf(KeyRotation.Refused.class, cause).toString();
    }

    private void failAt(String name, Class<? extends RotationStep> kind) {
        nodes.before = (node, step) -> {
            if (node.equals(name) && kind.isInstance(step)) {
                throw new IOException(name + " is down");
            }
        };
    }

    private void rotateCa() {
        for (CaStep step : CaStep.values()) {
            assertEquals(List.of(), get(coordinator.rotateCa(step)).waitingFor());
        }
    }

    private void assertAllHaveOnly(String ca) throws IOException {
        for (KeyState node : nodes.states().values()) {
            assertEquals(List.of(ca), node.cas());
            assertEquals(List.of(ca), node.issuers());
            assertEquals(node.isControl() ? List.of(ca) : List.of(), node.caKeys());
        }
    }

    @Test
    void whenTheMasterKeyIsRotated_thenThePlatformKeepsItsId_andEarlierReleasesCannotReadTheKey() throws IOException {
        StoredMasterKey first = nodes.masterKey("db1").current();
        assertEquals(Base64.getEncoder().encodeToString(first.key()), first.text());

        Status done = get(coordinator.rotateMasterKey(Optional.empty()));

        StoredMasterKey second = nodes.masterKey("db2").current();
        assertNotEquals(first.fingerprint(), second.fingerprint());
        assertEquals(new KeyRotation.Key(second.fingerprint(), null), done.masterKey());
        assertEquals(first.platform(), second.platform());
        assertThrows(IllegalArgumentException.class, () -> Base64.getDecoder().decode(second.text()));
        assertFalse(nodes.masterKey("db1").isRotating());
        assertEquals(done, get(coordinator.rotateMasterKey(Optional.of(first.fingerprint()))));
    }

    @Test
    void givenACatalogThatNeedsTheOldMasterKeyOrDoesNotAnswer_whenANodeIsToldToDropIt_thenItRefuses()
            throws IOException {
        KeyState rotating = nodes.apply("db1", new RotationStep.CreateMasterKey(sealedWith));
        RotationStep drop = new RotationStep.DropMasterKey(sealedWith);

        String needed =
                assertThrows(IOException.class, () -> nodes.apply("db1", drop)).toString();
        nodes.catalogNeeds = key -> CompletableFuture.failedStage(new IllegalStateException("unavailable"));
        String unknown =
                assertThrows(IOException.class, () -> nodes.apply("db1", drop)).toString();

        assertTrue(needed.contains("the catalog still needs it"), needed);
        assertTrue(unknown.contains("cannot read the catalog"), unknown);
        assertEquals(rotating, nodes.state("db1"));
    }

    @Test
    void bothStoredFormsOfAMasterKeyAreRead() {
        String key = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=";
        String later = "0123456789abcdef0123456789abcdef:" + key;

        assertEquals(
                "a552c9be590d40a626ad52873eafe68f",
                StoredMasterKey.parse(key + "\n").platform().value());
        assertEquals(
                "0123456789abcdef0123456789abcdef",
                StoredMasterKey.parse(later).platform().value());
        assertEquals(
                "9515ecf1b3d5a29b24ecf8a4fa873522", StoredMasterKey.parse(later).fingerprint());
        assertEquals(later, StoredMasterKey.parse(later).text());
        assertThrows(IllegalArgumentException.class, () -> StoredMasterKey.parse("other:" + key));
    }

    @Test
    void givenANodeThatIsAway_thenItIsNamed_andNoRotationThatNeedsItBegins() throws IOException {
        var before = nodes.states();
        failAt("db2", RotationStep.class);
        assertTrue(refusal(coordinator.rotateMasterKey(Optional.empty())).endsWith("db2 is down"));
        failAt("gw", RotationStep.class);

        assertEquals(
                List.of(new Wait("gw", "gw is down")),
                get(coordinator.rotateCa(CaStep.BEGIN)).waitingFor());

        assertEquals(before, nodes.states());
        assertEquals(
                List.of(), get(coordinator.rotateMasterKey(Optional.empty())).waitingFor());
    }

    @Test
    void theStepsOfTheCaComeInOrder_andANodeMayJoinBetweenThem() throws IOException {
        assertTrue(refusal(coordinator.rotateCa(CaStep.SWITCH)).contains("rotate ca begin"));
        Status begun = get(coordinator.rotateCa(CaStep.BEGIN));
        assertEquals("switch", begun.nextCaStep());
        assertEquals(begun, get(coordinator.rotateCa(CaStep.BEGIN)));
        assertTrue(refusal(coordinator.rotateCa(CaStep.FINISH)).contains("rotate ca switch"));
        String both = Files.readString(nodes.pki("gw").resolve(PlatformPki.CA));
        String next = Objects.requireNonNull(begun.ca().newFingerprint());
        assertEquals(next, Pem.fingerprint(Pem.find(both, next).orElseThrow()));
        nodes.join("db0", true);

        assertEquals("finish", get(coordinator.rotateCa(CaStep.SWITCH)).nextCaStep());
        nodes.join("gw2", false);
        assertNull(get(coordinator.rotateCa(CaStep.FINISH)).nextCaStep());

        assertAllHaveOnly(next);
        assertEquals(next, recordedCa);
        assertFalse(Files.exists(nodes.pki("db2").resolve("ca.next.key")));
        assertFalse(Files.exists(nodes.pki("gw").resolve("ca.next.key")));
    }

    @Test
    void givenANodeThatHasNotLoadedTheNewCa_thenNoCertificateIsIssuedWithIt() throws IOException {
        nodes.loadTime = Duration.ofDays(1);
        nodes.start("gw", false);
        Status begun = get(coordinator.rotateCa(CaStep.BEGIN));

        Status switched = get(coordinator.rotateCa(CaStep.SWITCH));

        assertEquals("gw", switched.waitingFor().getFirst().node());
        assertEquals(begun.nodes(), switched.nodes());
    }

    @Test
    void givenOnlyARemovedNodeHadTheNewCasKey_thenTheRotationStartsAgain() throws IOException {
        failAt("db2", RotationStep.TakeCa.class);
        String lost = get(coordinator.rotateCa(CaStep.BEGIN)).ca().newFingerprint();
        assertEquals(2, nodes.state("gw").cas().size());
        nodes.remove("db1");
        nodes.before = (node, step) -> {};

        rotateCa();

        assertNotEquals(lost, recordedCa);
        assertAllHaveOnly(recordedCa);
    }

    @Test
    void whenStepsAndAnswersAreLostOrComeLate_thenThePlatformAlwaysWorks_andRepeatingFinishes() throws IOException {
        record Sent(String node, RotationStep step) {}
        Random random = Seed.random();
        List<Sent> sent = new ArrayList<>();
        nodes.before = (node, step) -> {
            if (!(step instanceof RotationStep.Report)) {
                sent.add(new Sent(node, step));
                failSometimes(random);
            }
        };
        nodes.after = (node, step) -> {
            assertWorks();
            if (!(step instanceof RotationStep.Report)) {
                failSometimes(random);
            }
        };
        for (int round = 0; round < Rounds.of(1, 8); round++) {
            String oldKey = sealedWith;
            String oldCa = nodes.state("gw").cas().getFirst();
            List<Supplier<CompletionStage<Status>>> commands = List.of(
                    () -> coordinator.rotateCa(CaStep.BEGIN),
                    () -> coordinator.rotateMasterKey(Optional.of(oldKey)),
                    () -> coordinator.rotateCa(CaStep.SWITCH),
                    () -> coordinator.rotateCa(CaStep.FINISH));
            for (Supplier<CompletionStage<Status>> command : commands) {
                for (int tries = 0; !get(command.get()).waitingFor().isEmpty(); tries++) {
                    assertTrue(tries < 200, "the rotation makes no progress");
                    Sent late = sent.get(random.nextInt(sent.size()));
                    try {
                        nodes.apply(late.node(), late.step());
                    } catch (IOException refused) {
                        // A late step may fail, as long as it does no harm.
                    }
                    assertWorks();
                }
            }
            assertNotEquals(oldKey, sealedWith);
            assertNotEquals(oldCa, recordedCa);
            assertEquals(List.of(sealedWith), nodes.state("db2").masterKeys());
            assertAllHaveOnly(recordedCa);
        }
    }

    private static void failSometimes(Random random) throws IOException {
        if (random.nextInt(4) == 0) {
            throw new IOException("lost");
        }
    }

    @Test
    void aMemberWithoutTheOldKeysCanNeitherGetNorPlantNewOnes() throws IOException {
        TestNodes other = new TestNodes(root.resolve("other"), "x");
        KeyState foreign = other.apply(
                "x", new RotationStep.CreateCa(other.state("x").cas().getFirst()));
        CaFiles.Offer offer = new CaFiles(other.pki("x")).offer(foreign.cas().getLast());
        nodes.apply("db1", new RotationStep.CreateMasterKey(sealedWith));
        var before = nodes.states();
        String ca = nodes.state("gw").cas().getFirst();

        assertThrows(IOException.class, () -> nodes.apply("db1", new RotationStep.SendMasterKey("gw")));
        assertThrows(IOException.class, () -> nodes.apply("db1", new RotationStep.SendMasterKey("stranger")));
        assertThrows(
                IOException.class,
                () -> nodes.apply("db2", new RotationStep.TakeMasterKey(sealedWith, "A".repeat(80))));
        assertThrows(
                IOException.class,
                () -> nodes.apply("gw", new RotationStep.TakeCa(ca, offer.certificate(), offer.signature(), "")));

        assertEquals(before, nodes.states());
    }

    @Test
    void givenACrashBetweenANewKeyAndItsCertificate_thenTheNextStartCompletesThePair() throws IOException {
        Path certificate = nodes.pki("gw").resolve(TestNodes.CERTIFICATE + ".crt");
        String old = Files.readString(certificate);
        rotateCa();
        Files.move(certificate, Path.of(certificate + ".next"));
        Files.writeString(certificate, old);

        new IssuedIdentities(nodes.pki("gw")).repaired(List.of(TestNodes.CERTIFICATE));

        assertAllHaveOnly(recordedCa);
    }
}
