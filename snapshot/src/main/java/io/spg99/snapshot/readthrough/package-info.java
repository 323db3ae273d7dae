/**
 * This package implements read-through, which fills the relation files of a data directory block by block as PostgreSQL
 * reads them. It has the presence map, the agent that answers the preloaded library, the eviction of blocks, and the
 * port to their source. It knows nothing about snapshots, generations or how PostgreSQL is started.
 */
@NullMarked
package io.spg99.snapshot.readthrough;

import org.jspecify.annotations.NullMarked;
