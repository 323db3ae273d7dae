/** The agent's side of shared roles: it keeps the roles of a server equal to those in the catalog. */
@NullMarked
package io.spg99.compute.role;

import org.jspecify.annotations.NullMarked;
