package io.spg99.operations.rotation;

import static io.spg99.operations.health.HealthFixtures.clusterNode;

import io.spg99.catalog.secret.MasterKey;
import io.spg99.control.cluster.ClusterNodes.ClusterNode;
import io.spg99.operations.pki.CaFiles;
import io.spg99.operations.pki.PlatformPki;
import io.spg99.operations.pki.SigningRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Clock;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Nodes with real key files, which call each other directly. A test sees each step before and after it is applied. */
final class TestNodes implements RotationPeers {

    static final String CERTIFICATE = "spg99-member";

    interface Observer {
        void see(String node, RotationStep step) throws IOException;
    }

    private record Node(ClusterNode listed, KeyHolder holder) {}

    private final Path root;
    private final SortedMap<String, Node> nodes = new TreeMap<>();
    private final SortedMap<String, KeyState> reported = new TreeMap<>();

    Observer before = (node, step) -> {};
    Observer after = (node, step) -> {};
    Duration loadTime = Duration.ZERO;

    /** Answers whether the catalog needs the master key with this fingerprint. */
    Function<String, CompletionStage<Boolean>> catalogNeeds = key -> CompletableFuture.completedStage(true);

    /** Creates a platform on the control node {@code first}. */
    TestNodes(Path root, String first) throws IOException {
        this.root = root;
        masterKey(first).open();
        PlatformPki.open(pki(first), Clock.systemUTC()).internal(CERTIFICATE);
        start(first, true);
    }

    Path pki(String node) {
        return root.resolve(node).resolve("pki");
    }

    MasterKeyFiles masterKey(String node) {
        return new MasterKeyFiles(root.resolve(node));
    }

    void join(String name, boolean control) throws IOException {
        PlatformPki issuer = issuer();
        Files.createDirectories(pki(name));
        PlatformPki.adopt(
                pki(name),
                Files.readString(issuer.caCertificate()),
                Optional.of(issuer.key()).filter(key -> control));
        if (control) {
            masterKey(name).join(masterKey(anyControl()).current());
        }
        request(name);
        start(name, control);
    }

    void remove(String name) {
        nodes.remove(name);
        reported.remove(name);
    }

    /** Starts the node from its files. */
    void start(String name, boolean control) {
        NodeCertificates certificates = new NodeCertificates() {
            @Override
            public Collection<String> names() {
                return List.of(CERTIFICATE);
            }

            @Override
            public void reissue() throws IOException {
                if (control) {
                    PlatformPki.open(pki(name), Clock.systemUTC()).internal(CERTIFICATE);
                } else {
                    request(name);
                }
            }
        };
        Optional<KeyHolder.Control> keys = Optional.of(new KeyHolder.Control(
                        masterKey(name),
                        MasterKey.none(new SecureRandom()),
                        key -> catalogNeeds.apply(MasterKey.fingerprint(key)),
                        this))
                .filter(_ -> control);
        nodes.put(
                name,
                new Node(
                        clusterNode(name, name + ":1", List.of(control ? "control" : "gateway"), "1", "up"),
                        new KeyHolder(new CaFiles(pki(name)), certificates, keys, loadTime)));
    }

    private String anyControl() {
        return all().stream()
                .filter(RotationPeers::isControl)
                .findFirst()
                .orElseThrow()
                .name();
    }

    private PlatformPki issuer() throws IOException {
        return PlatformPki.open(pki(anyControl()), Clock.systemUTC());
    }

    private void request(String name) throws IOException {
        SigningRequest request = SigningRequest.make();
        request.save(
                pki(name), CERTIFICATE, issuer().issue(CERTIFICATE, List.of(), SigningRequest.key(request.text())));
    }

    /** Applies a step that no observer sees. */
    KeyState apply(String node, RotationStep step) throws IOException {
        KeyState state = Objects.requireNonNull(nodes.get(node)).holder().apply(step);
        reported.put(node, state);
        return state;
    }

    /** The state of each node after its last step, which costs less than {@link #states}. */
    Collection<KeyState> reported() {
        return reported.values();
    }

    KeyState state(String node) throws IOException {
        return apply(node, new RotationStep.Report());
    }

    SortedMap<String, KeyState> states() throws IOException {
        SortedMap<String, KeyState> states = new TreeMap<>();
        for (String name : nodes.keySet()) {
            states.put(name, state(name));
        }
        return states;
    }

    @Override
    public List<ClusterNode> all() {
        return nodes.values().stream().map(Node::listed).toList();
    }

    @Override
    public KeyState ask(ClusterNode node, RotationStep step) throws IOException {
        before.see(node.name(), step);
        KeyState state = apply(node.name(), step);
        after.see(node.name(), step);
        return state;
    }
}
