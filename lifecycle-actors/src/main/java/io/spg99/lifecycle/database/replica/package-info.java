/** The child of the Database actor that starts, replaces and ends read replicas, and tells Gateways of them. */
@NullMarked
package io.spg99.lifecycle.database.replica;

import org.jspecify.annotations.NullMarked;
