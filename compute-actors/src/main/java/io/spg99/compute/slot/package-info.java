/** The agent's work for logical replication slots, which outlive their server. See {@code docs/internals/wal-protocol.md#logical-slots}. */
@NullMarked
package io.spg99.compute.slot;

import org.jspecify.annotations.NullMarked;
