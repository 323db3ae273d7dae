/**
 * Holds the plugins and the tables of Pekko's journal. The plugins wait while the journal's PostgreSQL is unavailable.
 */
@NullMarked
package io.spg99.server.journal;

import org.jspecify.annotations.NullMarked;
