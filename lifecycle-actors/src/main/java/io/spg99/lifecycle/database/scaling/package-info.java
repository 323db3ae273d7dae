/** Watches the load of a writer, and chooses its next profile. */
@NullMarked
package io.spg99.lifecycle.database.scaling;

import org.jspecify.annotations.NullMarked;
