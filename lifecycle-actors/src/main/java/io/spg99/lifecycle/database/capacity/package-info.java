/** What a Database actor does when compute nodes lack memory. See {@code docs/internals/lifecycle.md#admission-by-memory}. */
@NullMarked
package io.spg99.lifecycle.database.capacity;

import org.jspecify.annotations.NullMarked;
