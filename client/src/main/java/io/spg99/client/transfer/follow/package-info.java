/** Imports a live database: copies it, follows it by logical replication, and cuts over. */
@NullMarked
package io.spg99.client.transfer.follow;

import org.jspecify.annotations.NullMarked;
