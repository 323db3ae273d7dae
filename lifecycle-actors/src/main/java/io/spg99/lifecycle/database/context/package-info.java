/**
 * What every part of a Database actor uses: its timers, its log, the requests that it must answer or retry, and the
 * step that a part returns to the actor.
 */
@NullMarked
package io.spg99.lifecycle.database.context;

import org.jspecify.annotations.NullMarked;
