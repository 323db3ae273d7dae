/**
 * Replaces a running writer by a handoff, to change its profile or to move it to another node. The autoscaler's choices
 * and a node's requests to move arrive here.
 */
@NullMarked
package io.spg99.lifecycle.database.scaling;

import org.jspecify.annotations.NullMarked;
