/**
 * This package finds and installs builds of stock PostgreSQL, runs a server process as the right user, and reads its
 * log, control file and WAL files. It knows nothing about generations, so any part that needs a PostgreSQL server can
 * use it.
 */
@NullMarked
package io.spg99.postgres;

import org.jspecify.annotations.NullMarked;
