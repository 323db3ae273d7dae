package io.spg99.snapshot.build;

/** Which version of the manifest the next snapshot may have. Patches that exist stay in any case, and need version 3. */
public enum ManifestFormat {

    /** The version of the previous snapshot. */
    UNCHANGED,

    /** Version 2 if the manifest has so many runs that it pays, and otherwise version 1. */
    VERSION_2_IF_LARGE,

    /** Like {@link #VERSION_2_IF_LARGE}, but version 3 if some changed blocks can be stored as patches. */
    WITH_PATCHES
}
