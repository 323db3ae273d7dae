/** Shows the scheduled jobs of a database and their runs. */
@NullMarked
package io.spg99.control.cron;

import org.jspecify.annotations.NullMarked;
