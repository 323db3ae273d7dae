package io.spg99.snapshot.damage;

import io.spg99.snapshot.LayerFormat;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.PatchFiles;
import io.spg99.snapshot.PostgresDirectory;
import io.spg99.snapshot.SnapshotFile;
import io.spg99.snapshot.SnapshotReader;
import io.spg99.snapshot.codec.Blocks;
import io.spg99.snapshot.codec.CorruptSnapshotException;
import io.spg99.snapshot.patch.PatchEncoder;
import java.io.EOFException;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.IntStream;

/** The blocks of a damaged layer that a replay of one snapshot gives. For one thread; methods block. */
final class ReplayedBlocks {

    /** @param file of the original snapshot */
    private record Place(SnapshotFile file, int block) {}

    private final SnapshotReader original;
    private final SnapshotReader again;
    private final PatchEncoder encoder = new PatchEncoder();

    /** The key is the position in the layer. */
    private final Map<Integer, Place> places = new HashMap<>();

    /** @param again a snapshot with the same end as {@code original}, which was made without this layer */
    ReplayedBlocks(StoredLayer layer, Manifest original, SnapshotReader again) throws IOException {
        this.original = again.at(original).withoutPatches();
        this.again = again;
        for (StoredLayer.Use use : layer.uses(original)) {
            SnapshotFile.Run run = use.run();
            for (int i = 0; run.first() >= 0 && i < run.count(); i++) {
                places.put(run.position() + i, new Place(use.file(), run.first() + i));
            }
        }
    }

    /**
     * Returns false for a group in which a replay may rightly have other bytes: the maps hold only hints, and the control
     * file of an older program has the time of its snapshot.
     */
    boolean isReproducible(int group) {
        return IntStream.range(group * LayerFormat.GROUP, (group + 1) * LayerFormat.GROUP)
                .mapToObj(places::get)
                .filter(Objects::nonNull)
                .noneMatch(place -> place.file().isMap() || place.file().path().equals(PostgresDirectory.CONTROL));
    }

    /** Returns nothing for the base of a patch, because the replay has a later version of that block. */
    Optional<byte[]> at(int position) throws IOException {
        Place place = places.get(position);
        if (place == null) {
            return Optional.empty();
        }
        String path = PatchFiles.dataPath(place.file().path());
        Optional<SnapshotFile> replayed = again.manifest()
                .file(path)
                .filter(found -> found.size() == place.file().size());
        try {
            if (replayed.isEmpty() || hasPatch(place)) {
                return Optional.empty();
            }
            byte[] block = again.block(replayed.get(), place.block());
            if (!PatchFiles.isOne(place.file())) {
                return Optional.of(block);
            }
            byte[] base = original.block(original.manifest().file(path).orElseThrow(), place.block());
            return encoder.encode(base, block, Blocks.SIZE).map(patch -> Arrays.copyOf(patch, Blocks.SIZE));
        } catch (CorruptSnapshotException | FileNotFoundException | EOFException e) {
            // The replay has left this block in an older layer, which is damaged too.
            return Optional.empty();
        }
    }

    private boolean hasPatch(Place place) throws IOException {
        Optional<SnapshotFile> patches = PatchFiles.of(original.manifest(), place.file());
        return patches.isPresent()
                && original.tables().of(patches.get()).at(place.block()).layer() >= 0;
    }
}
