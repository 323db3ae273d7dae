/**
 * How a database is used: whether clients want its writer, what that use costs, which statements run, and the
 * maintenance that an idle database gets before it sleeps.
 */
@NullMarked
package io.spg99.lifecycle.database.usage;

import org.jspecify.annotations.NullMarked;
