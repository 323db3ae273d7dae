package io.spg99.snapshot;

import java.util.Optional;

/**
 * A relation's file can have a patch file in the same manifest, of the same size. Where a block of the patch file is in
 * a layer, it is a {@link io.spg99.snapshot.patch.BlockPatch} for the same block of the relation's file. Layers, run
 * tables, compaction and pins treat it like any other file, but no data directory has it.
 */
public final class PatchFiles {

    /** It sorts after all directories that have data, so patch files are the last files of a manifest. */
    private static final String PREFIX = "spg99_patches/";

    private PatchFiles() {}

    public static String pathFor(String dataPath) {
        return PREFIX + dataPath;
    }

    public static boolean isOne(SnapshotFile file) {
        return file.path().startsWith(PREFIX);
    }

    /** Returns the path of the file that a patch file belongs to, and any other path as it is. */
    public static String dataPath(String path) {
        return path.startsWith(PREFIX) ? path.substring(PREFIX.length()) : path;
    }

    /** @param file of this manifest, or an empty one */
    public static Optional<SnapshotFile> of(Manifest manifest, SnapshotFile file) {
        return file.size() > 0 && manifest.hasPatches() ? manifest.file(pathFor(file.path())) : Optional.empty();
    }
}
