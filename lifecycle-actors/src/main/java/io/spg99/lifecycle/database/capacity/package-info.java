/** What a Database actor does when compute nodes lack memory. See {@code docs/internals/capacity.md}. */
@NullMarked
package io.spg99.lifecycle.database.capacity;

import org.jspecify.annotations.NullMarked;
