/** The rules for connections of logical replication. */
@NullMarked
package io.spg99.gateway.replication;

import org.jspecify.annotations.NullMarked;
