/**
 * Runs SQL for clients that cannot open a PostgreSQL connection. All of it goes through the platform's own Gateway, as
 * a client like any other, with the user's own password.
 */
@NullMarked
package io.spg99.control.sql.runner;

import org.jspecify.annotations.NullMarked;
