/** This package serves a Safekeeper's WAL to its readers in PostgreSQL's replication protocol. */
@NullMarked
package io.spg99.safekeeper.serve;

import org.jspecify.annotations.NullMarked;
