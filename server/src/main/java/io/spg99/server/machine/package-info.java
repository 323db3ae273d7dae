/**
 * Runs one machine's node of a cluster, for {@code spg99 node --config}, and adds a machine to a platform, for {@code
 * spg99 join}.
 */
@NullMarked
package io.spg99.server.machine;

import org.jspecify.annotations.NullMarked;
