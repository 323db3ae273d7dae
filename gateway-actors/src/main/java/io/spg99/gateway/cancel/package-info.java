/**
 * Finds the session that a cancel request or a signal is meant for. A request may reach another Gateway of the cluster
 * than the one that has the session.
 */
@NullMarked
package io.spg99.gateway.cancel;

import org.jspecify.annotations.NullMarked;
