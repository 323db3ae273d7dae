/**
 * Replaces a running writer without a new wake. A handoff does that for another profile or node, and a takeover
 * promotes the standby of a lost writer.
 */
@NullMarked
package io.spg99.lifecycle.database.handoff;

import org.jspecify.annotations.NullMarked;
