/**
 * Builds the view of a database that users see, and writes that view and each change of state to the catalog.
 */
@NullMarked
package io.spg99.lifecycle.database.status;

import org.jspecify.annotations.NullMarked;
