/**
 * Measures databases: each one's usage over time, and a node's metrics of wakes, handoffs, standbys, replicas and
 * slots.
 */
@NullMarked
package io.spg99.lifecycle.metrics;

import org.jspecify.annotations.NullMarked;
