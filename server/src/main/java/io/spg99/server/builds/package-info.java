/** Adds PostgreSQL installations to this machine, for {@code spg99 postgres}. */
@NullMarked
package io.spg99.server.builds;

import org.jspecify.annotations.NullMarked;
