/**
 * The SQL that the agent runs in a generation's server. It applies the managed configuration, reads the logins, runs
 * overdue maintenance and prepares a stop. All of it blocks, so actors call it in steps.
 */
@NullMarked
package io.spg99.compute.sql;

import org.jspecify.annotations.NullMarked;
