/**
 * This package has the control protocol of the Pageservers, and finds the Pageserver of a timeline. It also estimates
 * what a replay of WAL costs.
 */
@NullMarked
package io.spg99.storage.pageserver;

import org.jspecify.annotations.NullMarked;
