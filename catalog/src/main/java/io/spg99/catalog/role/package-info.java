/** Stores the SQL roles that databases share, and the logins of the roles that each database has. */
@NullMarked
package io.spg99.catalog.role;

import org.jspecify.annotations.NullMarked;
