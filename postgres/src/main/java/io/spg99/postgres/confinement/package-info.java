/** Keeps the PostgreSQL servers of one machine, which share a system user, away from each other and from the node. */
@NullMarked
package io.spg99.postgres.confinement;

import org.jspecify.annotations.NullMarked;
