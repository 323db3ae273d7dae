/** The check that a ready writer can commit, and what happens if it cannot. */
@NullMarked
package io.spg99.lifecycle.database.progress;

import org.jspecify.annotations.NullMarked;
