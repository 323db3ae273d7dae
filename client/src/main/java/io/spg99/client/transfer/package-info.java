/**
 * Copies a database into the platform with PostgreSQL's own {@code pg_dump} and {@code pg_restore}. It runs on the
 * user's machine, and logs in to the Gateway as the database's owner. Only the commands that move a database load these
 * classes and the JDBC driver.
 */
@NullMarked
package io.spg99.client.transfer;

import org.jspecify.annotations.NullMarked;
