/** These steps of a seal move a database to another PostgreSQL build, with pg_upgrade if the major version changes. */
@NullMarked
package io.spg99.pageserver.upgrade;

import org.jspecify.annotations.NullMarked;
