/**
 * The life of a database: its actor, its stored state, and the sharding that spreads the actors over the nodes. This
 * package itself holds only the marker of their serialized messages and events.
 */
@NullMarked
package io.spg99.lifecycle;

import org.jspecify.annotations.NullMarked;
