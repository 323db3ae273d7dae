/** A redo worker archives a timeline's WAL, replays it, and stores the result as the next snapshot. */
@NullMarked
package io.spg99.pageserver.redo;

import org.jspecify.annotations.NullMarked;
