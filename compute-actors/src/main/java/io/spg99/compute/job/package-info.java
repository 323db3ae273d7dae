/** The agent's side of scheduled jobs: the extension pg_cron, its tables, and the sessions in which jobs run. */
@NullMarked
package io.spg99.compute.job;

import org.jspecify.annotations.NullMarked;
