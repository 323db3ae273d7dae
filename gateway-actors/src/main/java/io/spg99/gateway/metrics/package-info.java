/** What a Gateway counts: its metrics, and the traffic of each database. */
@NullMarked
package io.spg99.gateway.metrics;

import org.jspecify.annotations.NullMarked;
