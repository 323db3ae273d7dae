/**
 * This package has the values that name a timeline, its Safekeeper group, its lineage and positions in its WAL. It has
 * no I/O and no actors.
 */
@NullMarked
package io.spg99.postgres.wal;

import org.jspecify.annotations.NullMarked;
