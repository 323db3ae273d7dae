/** The benchmarks of statements, commits and logins. */
@NullMarked
package io.spg99.benchmarks.sql;

import org.jspecify.annotations.NullMarked;
