/** Stores what has happened: the events, the audit log, and each database's log lines and statistics of statements. */
@NullMarked
package io.spg99.catalog.record;

import org.jspecify.annotations.NullMarked;
