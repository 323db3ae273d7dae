/** The suite {@code sql}: roles, jobs, extensions and drivers. */
@NullMarked
package io.spg99.tests.sql;

import org.jspecify.annotations.NullMarked;
