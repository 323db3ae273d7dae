/**
 * This package decides which store (data directory) holds a Safekeeper's seat (ID). It also refills a new store with
 * the WAL that the other two have.
 */
@NullMarked
package io.spg99.safekeeper.store;

import org.jspecify.annotations.NullMarked;
