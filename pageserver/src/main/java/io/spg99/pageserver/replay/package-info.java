/**
 * A replay runs stock PostgreSQL as a standby over a snapshot. Redo workers and seals both use it, and a busy timeline
 * keeps its files for the next one.
 */
@NullMarked
package io.spg99.pageserver.replay;

import org.jspecify.annotations.NullMarked;
