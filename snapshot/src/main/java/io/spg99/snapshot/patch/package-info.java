/** Patches, which describe a block by its difference from an earlier version. They know nothing of snapshots. */
@NullMarked
package io.spg99.snapshot.patch;

import org.jspecify.annotations.NullMarked;
