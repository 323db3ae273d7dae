package io.spg99.operations.rotation;

import io.spg99.base.thread.Blocking;
import io.spg99.base.thread.IoSupplier;
import io.spg99.catalog.secret.MasterKey;
import io.spg99.catalog.secret.PlatformKeyRows;
import io.spg99.control.cluster.ClusterNodes.ClusterNode;
import io.spg99.operations.pki.CaFiles;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Applies the steps of rotations to the files of one node. All methods block. Thread-safe. */
final class KeyHolder {

    private static final Logger LOG = LoggerFactory.getLogger(KeyHolder.class);

    private static final String MASTER_KEY_PLACE = "next master key";
    private static final String CA_KEY_PLACE = "next CA key";

    /**
     * What only a control node has.
     *
     * @param inUse the keys with which its catalog seals and opens
     * @param catalogNeeds is {@link PlatformKeyRows#needs}
     */
    record Control(
            MasterKeyFiles files,
            MasterKey inUse,
            Function<byte[], CompletionStage<Boolean>> catalogNeeds,
            RotationPeers peers) {}

    private final CaFiles ca;
    private final NodeCertificates certificates;
    private final Optional<Control> control;
    private final Duration loadTime;

    /**
     * The lock is held while files are read or written. It is not held while a key is sent, because two nodes may send
     * to each other.
     */
    private final ReentrantLock lock = new ReentrantLock();

    /** When the last change to the CAs or the certificates counts as loaded. Guarded by {@link #lock}. */
    private long loadedAtNanos = System.nanoTime();

    /** @param loadTime how long the node's parts may take to notice changed files */
    KeyHolder(CaFiles ca, NodeCertificates certificates, Optional<Control> control, Duration loadTime) {
        this.loadTime = loadTime;
        this.ca = ca;
        this.certificates = certificates;
        this.control = control;
    }

    /** Returns the node's state after the step. */
    KeyState apply(RotationStep step) throws IOException {
        switch (step) {
            case RotationStep.Report report -> {}
            case RotationStep.CreateMasterKey create -> change(step, () -> createMasterKey(create.old()));
            case RotationStep.SendMasterKey send ->
                sendMasterKey(control().peers().named(send.to()));
            case RotationStep.TakeMasterKey take -> change(step, () -> takeMasterKey(take));
            case RotationStep.DropMasterKey drop -> dropMasterKey(drop);
            case RotationStep.CreateCa create -> change(step, () -> createCa(create.old()));
            case RotationStep.SendCa send ->
                sendCa(send.next(), control().peers().named(send.to()));
            case RotationStep.TakeCa take -> change(step, () -> takeCa(take));
            case RotationStep.SwitchCa to -> change(step, () -> switchCa(to.next()));
            case RotationStep.DropCa drop -> change(step, () -> ca.drop(drop.ca(), certificates.names()));
        }
        return locked(this::state);
    }

    /** Also makes the catalog use the master keys on the disk, so that a node reports only keys that it can use. */
    private KeyState state() throws IOException {
        List<StoredMasterKey> masterKeys = List.of();
        if (control.isPresent()) {
            masterKeys = control.get().files().all();
            control.get()
                    .inUse()
                    .hold(masterKeys.stream().map(StoredMasterKey::key).toList());
        }
        return new KeyState(
                masterKeys.stream().map(StoredMasterKey::fingerprint).toList(),
                ca.trusted(),
                control.isPresent() ? ca.withKey() : List.of(),
                ca.issuersOf(certificates.names()),
                System.nanoTime() - loadedAtNanos >= 0);
    }

    private void createMasterKey(String old) throws IOException {
        if (state().masterKeys().equals(List.of(old))) {
            control().files().createNext();
        }
    }

    private void sendMasterKey(ClusterNode to) throws IOException {
        if (!RotationPeers.isControl(to)) {
            throw new IOException(to.name() + " is not a control node");
        }
        List<StoredMasterKey> keys = locked(control().files()::all);
        if (keys.size() > 1) {
            StoredMasterKey old = keys.getFirst();
            String sealed = seal(old, keys.getLast().text(), MASTER_KEY_PLACE);
            control().peers().ask(to, new RotationStep.TakeMasterKey(old.fingerprint(), sealed));
        }
    }

    private void takeMasterKey(RotationStep.TakeMasterKey take) throws IOException {
        if (state().masterKeys().equals(List.of(take.old()))) {
            control().files().keepNext(StoredMasterKey.parse(open(take.sealedKey(), MASTER_KEY_PLACE)));
        }
    }

    /** The catalog is asked without the lock, so that the node answers other steps meanwhile. */
    private void dropMasterKey(RotationStep.DropMasterKey drop) throws IOException {
        Optional<StoredMasterKey> old = locked(() -> beingReplaced(drop.old()));
        if (old.isEmpty()) {
            return;
        }
        if (catalogNeeds(old.get())) {
            throw new IOException(
                    "it keeps the old master key, because the catalog still needs it: run 'spg99 rotate master-key' again");
        }
        change(drop, () -> {
            if (beingReplaced(drop.old()).isPresent()) {
                control().files().promote();
            }
        });
    }

    /** Returns the master key with that fingerprint if this node also has the next one. */
    private Optional<StoredMasterKey> beingReplaced(String fingerprint) throws IOException {
        List<StoredMasterKey> keys = control().files().all();
        return Optional.of(keys.getFirst())
                .filter(key -> keys.size() > 1 && key.fingerprint().equals(fingerprint));
    }

    private boolean catalogNeeds(StoredMasterKey key) throws IOException {
        CompletionStage<Boolean> answer = control().catalogNeeds().apply(key.key());
        try {
            return Blocking.await(answer.toCompletableFuture());
        } catch (IOException e) {
            throw new IOException("it keeps the old master key, because it cannot read the catalog", e);
        }
    }

    private void createCa(String old) throws IOException {
        if (ca.trusted().equals(List.of(old)) && control.isPresent()) {
            ca.createNext();
        }
    }

    private void sendCa(String next, ClusterNode to) throws IOException {
        RotationStep.TakeCa take = locked(() -> {
            CaFiles.Offer offer = ca.offer(next);
            String key =
                    RotationPeers.isControl(to) ? seal(control().files().current(), offer.key(), CA_KEY_PLACE) : "";
            return new RotationStep.TakeCa(ca.trusted().getFirst(), offer.certificate(), offer.signature(), key);
        });
        control().peers().ask(to, take);
    }

    private void takeCa(RotationStep.TakeCa take) throws IOException {
        if (ca.trusted().getFirst().equals(take.old())) {
            ca.accept(new CaFiles.Offer(
                    take.certificate(),
                    take.signature(),
                    control.isPresent() ? open(take.sealedKey(), CA_KEY_PLACE) : ""));
        }
    }

    private void switchCa(String next) throws IOException {
        if (ca.trusted().getLast().equals(next)) {
            if (control.isPresent()) {
                ca.issueWith(next);
            }
            if (!ca.issuersOf(certificates.names()).stream().allMatch(next::equals)) {
                certificates.reissue();
            }
        }
    }

    private static String seal(StoredMasterKey with, String key, String place) {
        return Base64.getEncoder().encodeToString(new MasterKey(with.key(), new SecureRandom()).seal(key, place));
    }

    private String open(String sealed, String place) throws IOException {
        try {
            return control().inUse().open(Base64.getDecoder().decode(sealed), place);
        } catch (IllegalArgumentException | IllegalStateException e) {
            throw new IOException("the sender has another master key: run 'spg99 rotate master-key' first", e);
        }
    }

    private Control control() throws IOException {
        return control.orElseThrow(() -> new IOException("it is not a control node"));
    }

    private interface Change {
        void run() throws IOException;
    }

    private void change(RotationStep step, Change change) throws IOException {
        lock.lock();
        try {
            KeyState before = state();
            change.run();
            KeyState after = state();
            if (!after.cas().equals(before.cas()) || !after.issuers().equals(before.issuers())) {
                loadedAtNanos = System.nanoTime() + loadTime.toNanos();
            }
            LOG.info(
                    "key rotation: step={} master_keys={} cas={} issuers={}",
                    step.getClass().getSimpleName(),
                    after.masterKeys(),
                    after.cas(),
                    after.issuers());
        } finally {
            lock.unlock();
        }
    }

    private <T> T locked(IoSupplier<T> work) throws IOException {
        lock.lock();
        try {
            return work.get();
        } finally {
            lock.unlock();
        }
    }
}
