/**
 * SQL for whoever cannot open a connection of PostgreSQL: over HTTP, and through WebSockets. All of it goes through the platform's own
 * Gateway, as a client like any other, with the user's own password.
 */
@NullMarked
package io.spg99.lifecycle.sql;

import org.jspecify.annotations.NullMarked;
