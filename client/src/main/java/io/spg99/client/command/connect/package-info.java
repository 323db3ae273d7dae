/** The commands that connect to a database: connection strings, temporary logins and PostgreSQL's own programs. */
@NullMarked
package io.spg99.client.command.connect;

import org.jspecify.annotations.NullMarked;
