/**
 * Serves the history of a database, its restores and restore points, and the adoption of timelines that no database
 * uses.
 */
@NullMarked
package io.spg99.control.history;

import org.jspecify.annotations.NullMarked;
