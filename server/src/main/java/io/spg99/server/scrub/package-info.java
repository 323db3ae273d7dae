/** Connects the verification and the repair of databases to the roles of a node. */
@NullMarked
package io.spg99.server.scrub;

import org.jspecify.annotations.NullMarked;
