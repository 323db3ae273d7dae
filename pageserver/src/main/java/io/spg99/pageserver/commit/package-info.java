/**
 * This package reads the commits in WAL. It finds their times, the position for a time, and the commits that a person
 * may want to undo.
 */
@NullMarked
package io.spg99.pageserver.commit;

import org.jspecify.annotations.NullMarked;
