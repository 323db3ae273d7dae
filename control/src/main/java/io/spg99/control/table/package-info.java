/**
 * Copies one table from a temporary branch into its database, under a new name. It reads the system catalogs itself,
 * because pg_dump cannot rename a table, and the bundled PostgreSQL has no pg_dump.
 */
@NullMarked
package io.spg99.control.table;

import org.jspecify.annotations.NullMarked;
