/** Reads and prints times and durations as people write them. */
@NullMarked
package io.spg99.base.time;

import org.jspecify.annotations.NullMarked;
