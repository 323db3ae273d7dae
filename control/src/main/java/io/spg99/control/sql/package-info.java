/**
 * Serves SQL and CSV over HTTP, and PostgreSQL's protocol over WebSockets. {@code control.sql.runner} runs the
 * statements.
 */
@NullMarked
package io.spg99.control.sql;

import org.jspecify.annotations.NullMarked;
