/**
 * This package finds the records in a stream of WAL, and checks their page headers and checksums. The Safekeeper and
 * the Pageserver both read WAL with it.
 */
@NullMarked
package io.spg99.postgres.wal.record;

import org.jspecify.annotations.NullMarked;
