/**
 * This package is the client of PostgreSQL's physical replication protocol. It connects to a writer or a Safekeeper.
 */
@NullMarked
package io.spg99.storage.replication;

import org.jspecify.annotations.NullMarked;
