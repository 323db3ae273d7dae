package io.spg99.operations.rotation;

import io.spg99.base.actor.OnFailure;
import io.spg99.base.actor.Supervisor;
import io.spg99.base.file.DurableFiles;
import io.spg99.base.input.UserError;
import io.spg99.catalog.secret.PlatformKeyRows;
import io.spg99.control.cluster.ClusterNodes;
import io.spg99.control.cluster.KeyRotation;
import io.spg99.operations.pki.CaFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.apache.pekko.actor.typed.ActorSystem;

/** Lets a node take part in rotations. All methods block. */
public record Rotations(ActorSystem<?> system, CaFiles ca, NodeCertificates certificates) {

    /** This file is in the data directory from a recovery with new or outdated keys until the next start. */
    private static final String OUTDATED_MARK = "keys.outdated";

    /** The Gateway and the PostgreSQL servers look for changed certificates every second. */
    private static final Duration LOAD_TIME = Duration.ofSeconds(3);

    private static final Executor THREADS =
            work -> Thread.ofVirtual().name("key-rotation").start(work);

    /** Makes the next start record this directory's keys in the catalog, although the catalog names others. */
    public static void overruleCatalog(Path data) throws IOException {
        DurableFiles.write(data.resolve(OUTDATED_MARK), new byte[0]);
    }

    /** Lets a node without the role control take part. */
    public void start() {
        spawn(new KeyHolder(ca, certificates, Optional.empty(), LOAD_TIME));
    }

    /**
     * Lets a control node take part. Call it before the node seals or opens any secret.
     *
     * @throws UserError if the node has missed a rotation of the master key
     */
    public KeyRotation startControl(Path data, PlatformKeyRows catalog, ClusterNodes nodes) throws IOException {
        MasterKeyFiles files = new MasterKeyFiles(data);
        List<StoredMasterKey> keys = files.all();
        if (Files.exists(data.resolve(OUTDATED_MARK))) {
            await(catalog.overwrite(keys.getFirst().fingerprint(), ca.withKey().getFirst()));
            Files.delete(data.resolve(OUTDATED_MARK));
        }
        Optional<String> wanted = await(catalog.fingerprints()).masterKey();
        if (wanted.isPresent()
                && keys.stream().map(StoredMasterKey::fingerprint).noneMatch(wanted.get()::equals)) {
            throw new UserError(("the master key was rotated, and %s has an earlier one: run 'spg99 join' here again,"
                            + " or restore the newest secrets/master.key")
                    .formatted(data));
        }
        catalog.masterKey().hold(keys.stream().map(StoredMasterKey::key).toList());
        RotationPeers peers = new ClusterPeers(system, nodes);
        KeyHolder.Control control = new KeyHolder.Control(files, catalog.masterKey(), catalog::needs, peers);
        spawn(new KeyHolder(ca, certificates, Optional.of(control), LOAD_TIME));
        return new RotationCoordinator(peers, catalog::replaceMasterKey, catalog::replaceCa, THREADS);
    }

    private void spawn(KeyHolder holder) {
        Supervisor.of(system).spawn(KeyActor.create(holder, THREADS), "keys", OnFailure.RESTART);
    }

    private static <T> T await(CompletionStage<T> stage) {
        return stage.toCompletableFuture().join();
    }
}
