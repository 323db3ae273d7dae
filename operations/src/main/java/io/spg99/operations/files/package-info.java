/** Reads and writes the small files that a data directory keeps about its keys, its recovery and its backups. */
@NullMarked
package io.spg99.operations.files;

import org.jspecify.annotations.NullMarked;
