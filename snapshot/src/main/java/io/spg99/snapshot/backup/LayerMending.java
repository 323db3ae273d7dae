package io.spg99.snapshot.backup;

import io.spg99.snapshot.DamageMarks;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.ObjectBytes;
import io.spg99.snapshot.TableObject;
import io.spg99.snapshot.damage.LayerRebuild;
import io.spg99.snapshot.damage.StoredLayer;
import io.spg99.snapshot.damage.StoredTables;
import io.spg99.snapshot.retention.ObjectUser;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Mends a layer or an object of run tables in the copy. The source's may be damaged too, or a repair may have left out
 * what only the copy's older manifests need. So the copy keeps each part that it has, and takes only the others. Blocks.
 */
record LayerMending(ObjectTransfers transfers, String key) {

    enum Outcome {
        MENDED,
        /** It is still damaged, but no manifest of either store names it. */
        UNUSED,
        DAMAGED
    }

    Outcome run() throws IOException {
        Path file = transfers.newFile();
        try {
            List<StoredTables> tables = ObjectCheck.usersOfTables(transfers.target(), key);
            Outcome outcome = tables.isEmpty() ? mendLayer(file) : mendTables(tables, file);
            if (outcome != Outcome.MENDED) {
                transfers.guard().check();
                DamageMarks.put(transfers.target(), key);
            }
            return outcome;
        } finally {
            Files.deleteIfExists(file);
        }
    }

    private Outcome mendTables(List<StoredTables> users, Path file) throws IOException {
        byte[] content = StoredTables.merge(key, users, List.of(ObjectBytes.of(transfers.source())));
        boolean complete = users.stream().allMatch(user -> user.areIn(content));
        boolean better = complete;
        for (StoredTables user : users) {
            better = better || user.gainsFrom(content, key);
        }
        if (better) {
            store(Files.write(file, content), complete);
        }
        return complete ? Outcome.MENDED : Outcome.DAMAGED;
    }

    private Outcome mendLayer(Path file) throws IOException {
        Optional<ObjectTransfers.Download> original = transfers.download(key);
        if (original.isPresent() && !original.get().partial()) {
            store(original.get().file(), true);
            return Outcome.MENDED;
        }
        if (original.isPresent()) {
            Files.delete(original.get().file());
        }
        // What is left of the damage is reported as that of the copy.
        transfers.refused().remove(key);
        List<Manifest> users = ObjectUser.manifestsOf(transfers.target(), TableObject.originalKey(key));
        if (users.isEmpty()) {
            users = ObjectUser.manifestsOf(transfers.source(), TableObject.originalKey(key));
        }
        Optional<StoredLayer> layer =
                users.stream().findFirst().flatMap(user -> StoredLayer.find(transfers.target(), user, key));
        if (layer.isEmpty()) {
            return users.isEmpty() ? Outcome.UNUSED : Outcome.DAMAGED;
        }
        LayerRebuild rebuild = new LayerRebuild(layer.get(), ObjectBytes.of(transfers.source()), users);
        boolean worthStoring = original.isPresent() || rebuild.gainsFromCopies() || rebuild.hasAllBlocks();
        if (!worthStoring || rebuild.write(file).isEmpty()) {
            return Outcome.DAMAGED;
        }
        store(file, rebuild.hasAllBlocks());
        return rebuild.needsReplay() ? Outcome.DAMAGED : Outcome.MENDED;
    }

    private void store(Path file, boolean complete) throws IOException {
        transfers.replace(new ObjectTransfers.Download(key, file, !complete));
        if (complete) {
            DamageMarks.remove(transfers.target(), key);
        }
    }
}
