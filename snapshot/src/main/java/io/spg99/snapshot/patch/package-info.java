/**
 * This package encodes and applies patches, which describe a block by its difference from an earlier version. It knows
 * nothing about snapshots.
 */
@NullMarked
package io.spg99.snapshot.patch;

import org.jspecify.annotations.NullMarked;
