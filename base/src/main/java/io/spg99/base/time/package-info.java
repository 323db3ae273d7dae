/**
 * This package has the cluster's clock, deadlines, and the defences against wrong clocks. It also reads and prints
 * times and durations as people write them.
 */
@NullMarked
package io.spg99.base.time;

import org.jspecify.annotations.NullMarked;
