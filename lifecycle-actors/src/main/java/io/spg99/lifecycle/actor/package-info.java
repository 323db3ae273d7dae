/**
 * The Database actor itself. It persists the events, creates the parts that are in the sub-packages of {@code
 * lifecycle.database}, and passes each message to one of them.
 */
@NullMarked
package io.spg99.lifecycle.actor;

import org.jspecify.annotations.NullMarked;
