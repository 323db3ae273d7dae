/**
 * This package follows a writer. It receives the WAL by physical replication, makes it durable, and acknowledges it.
 */
@NullMarked
package io.spg99.safekeeper.receive;

import org.jspecify.annotations.NullMarked;
