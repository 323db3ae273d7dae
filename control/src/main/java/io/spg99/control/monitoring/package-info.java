/**
 * Serves the health and the metrics of the platform, and the logs, metrics and statements of a database. None of these
 * routes wakes a database.
 */
@NullMarked
package io.spg99.control.monitoring;

import org.jspecify.annotations.NullMarked;
