/**
 * A seal makes a new timeline from the history of another, for a branch, a restore or an upgrade. The service that
 * takes the requests of Database actors for seals, archives and collections is here too.
 */
@NullMarked
package io.spg99.pageserver.seal;

import org.jspecify.annotations.NullMarked;
