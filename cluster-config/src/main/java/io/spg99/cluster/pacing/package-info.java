/**
 * Keeps Pekko's own work small while a node is idle. Waking a thread costs more than the work that a timer or a
 * heartbeat brings, so these classes reduce the number of wake-ups.
 */
@NullMarked
package io.spg99.cluster.pacing;

import org.jspecify.annotations.NullMarked;
