/**
 * Archives a database's WAL, answers questions about its history, restores it to an earlier moment, and deletes what
 * has expired.
 */
@NullMarked
package io.spg99.lifecycle.database.history;

import org.jspecify.annotations.NullMarked;
