/** Admits the servers of a compute node by its memory. See {@code docs/internals/lifecycle.md#admission-by-memory}. */
@NullMarked
package io.spg99.compute.capacity;

import org.jspecify.annotations.NullMarked;
