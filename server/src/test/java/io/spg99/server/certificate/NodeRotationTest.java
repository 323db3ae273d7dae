package io.spg99.server.certificate;

import static io.spg99.testrules.Waits.get;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.spg99.base.actor.OnFailure;
import io.spg99.base.input.UserError;
import io.spg99.base.tls.TlsIdentity;
import io.spg99.catalog.Catalog;
import io.spg99.catalog.secret.MasterKey;
import io.spg99.catalog.sql.CatalogSettings;
import io.spg99.catalog.tenant.NewTenant;
import io.spg99.control.cluster.ClusterNodes.ClusterNode;
import io.spg99.control.cluster.KeyRotation;
import io.spg99.control.cluster.KeyRotation.Status;
import io.spg99.operations.pki.Identities;
import io.spg99.operations.pki.IssuedIdentities;
import io.spg99.operations.pki.PlatformPki;
import io.spg99.operations.pki.SigningRequest;
import io.spg99.operations.rotation.MasterKeyFiles;
import io.spg99.operations.rotation.StoredMasterKey;
import io.spg99.server.journal.TestJournal;
import io.spg99.server.member.NodeFixtures;
import io.spg99.server.resource.NodeContext;
import io.spg99.server.settings.MemberSettings;
import io.spg99.server.settings.NodeRole;
import io.spg99.server.settings.NodeSettings;
import io.spg99.server.settings.RoleCertificates;
import io.spg99.server.settings.SettingsFile;
import io.spg99.testrules.LongRunning;
import io.spg99.testrules.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ForkJoinPool;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.typed.Cluster;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Rotations between members that use TLS, with a real catalog. One member has no role control. */
@LongRunning
@Slow.Cluster
class NodeRotationTest {

    private static final String HOST = "127.0.0.1";

    @TempDir
    private Path root;

    private final List<ActorSystem<Void>> systems = new ArrayList<>();
    private final List<ClusterNode> listed = new ArrayList<>();

    @AfterEach
    void stop() {
        systems.forEach(ActorSystem::terminate);
    }

    private static Status complete(Supplier<CompletionStage<Status>> request) {
        return Awaitility.await()
                .until(() -> get(request.get()), status -> status.waitingFor().isEmpty());
    }

    private Path pki(String node) throws IOException {
        return Files.createDirectories(root.resolve(node).resolve("pki"));
    }

    private Identities join(String name, NodeRole role, PlatformPki issuer, StoredMasterKey key) throws IOException {
        Optional<String> caKey = Optional.of(issuer.key()).filter(text -> role == NodeRole.CONTROL);
        PlatformPki.adopt(pki(name), Files.readString(issuer.caCertificate()), caKey);
        if (caKey.isPresent()) {
            new MasterKeyFiles(root.resolve(name)).join(key);
            return PlatformPki.open(pki(name), Clock.systemUTC());
        }
        for (String identity : RoleCertificates.names(Set.of(role))) {
            SigningRequest request = SigningRequest.make();
            request.save(
                    pki(name),
                    identity,
                    issuer.issue(identity, List.of("db.example"), SigningRequest.key(request.text())));
        }
        return new IssuedIdentities(pki(name));
    }

    @SuppressWarnings("NullAway") // a rotation uses none of the node's resources
    private NodeContext start(String name, NodeRole role, Identities pki, StoredMasterKey key) throws IOException {
        MemberSettings member = new MemberSettings(
                Set.of(role),
                HOST,
                HOST,
                0,
                listed.stream().limit(1).map(ClusterNode::address).toList(),
                Optional.of(pki.internal(TlsIdentity.MEMBER)),
                ConfigFactory.parseString("pekko.cluster.failure-detector.acceptable-heartbeat-pause = 20s"),
                0);
        ActorSystem<Void> system = NodeFixtures.beginMember(member, Behaviors.empty(), Map.of());
        systems.add(system);
        Awaitility.await("the member is up")
                .until(() -> Cluster.get(system).selfMember().status().equals(MemberStatus.up()));
        listed.add(new ClusterNode(
                name,
                HOST + ":" + system.address().getPort().orElseThrow(),
                List.of(role.word()),
                "1",
                "up",
                Instant.EPOCH,
                false,
                null,
                null,
                null,
                null,
                null));
        NodeSettings settings = new NodeSettings(
                name,
                member,
                root.resolve(name),
                root,
                List.of(),
                new NodeSettings.Doors(0, 0, "", 0),
                "5m",
                new NodeSettings.Secrets(key.key(), "", key.platform()));
        NodeContext node = new NodeContext(settings, pki, system, null);
        Revocations revocations = new Revocations(
                system, name, pki(name), RoleCertificates.names(Set.of(role)), ForkJoinPool.commonPool());
        pki.authority()
                .ifPresent(ca ->
                        node.spawn(CertificateIssuer.create(ca, revocations), "certificate-issuer", OnFailure.RESTART));
        return node;
    }

    private static Catalog open(TestJournal postgres, StoredMasterKey key) throws SQLException {
        SecureRandom random = new SecureRandom();
        return Catalog.open(
                CatalogSettings.from(
                        SettingsFile.withDefaults(ConfigFactory.empty()), postgres.url(), TestJournal.USER, ""),
                new MasterKey(key.key(), random),
                random,
                Clock.systemUTC());
    }

    @Test
    void bothKeysAreReplacedOnAllMembers_andANodeThatMissedItDoesNotStart() throws Exception {
        PlatformPki ca = PlatformPki.open(pki("db1"), Clock.systemUTC());
        String oldCa = ca.fingerprint();
        StoredMasterKey key = new MasterKeyFiles(root.resolve("db1")).open();
        try (TestJournal postgres = new TestJournal();
                Catalog one = open(postgres, key);
                Catalog two = open(postgres, key)) {
            NewTenant tenant = get(one.tenants().create("acme"));
            KeyRotation rotation = NodeRotation.startControl(
                    start("db1", NodeRole.CONTROL, ca, key), one.platformKeys(), () -> listed);
            NodeContext db2 = start("db2", NodeRole.CONTROL, join("db2", NodeRole.CONTROL, ca, key), key);
            IssuedIdentities issued = (IssuedIdentities) join("gw", NodeRole.GATEWAY, ca, key);
            NodeRotation.start(start("gw", NodeRole.GATEWAY, issued, key), issued);
            String refusal = assertThrows(RuntimeException.class, () -> get(rotation.rotateMasterKey(Optional.empty())))
                    .toString();
            assertTrue(refusal.contains("db2 is still starting"), refusal);
            NodeRotation.startControl(db2, two.platformKeys(), () -> listed);

            for (KeyRotation.CaStep step : KeyRotation.CaStep.values()) {
                complete(() -> rotation.rotateCa(step));
            }
            complete(() -> rotation.rotateMasterKey(Optional.of(key.fingerprint())));

            assertNotEquals(oldCa, ca.fingerprint());
            for (KeyRotation.NodeKeys node : get(rotation.status()).nodes()) {
                assertEquals(List.of(ca.fingerprint()), node.trustedCas());
                assertEquals(List.of(ca.fingerprint()), node.issuers());
            }
            assertEquals(List.of(), issued.lacking(List.of("db.example")));
            assertEquals(
                    Optional.of(tenant.credentials()),
                    get(two.tenants().credentials(tenant.tenant().id())));
            // A new member's handshakes succeed only if the running members show their new certificates.
            NodeContext late = start("db3", NodeRole.CONTROL, join("db3", NodeRole.CONTROL, ca, key), key);
            assertThrows(UserError.class, () -> NodeRotation.startControl(late, two.platformKeys(), () -> listed));
        }
    }
}
