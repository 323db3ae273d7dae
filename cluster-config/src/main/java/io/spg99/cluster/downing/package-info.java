/**
 * Decides which members leave the cluster when some cannot reach each other. It uses Pekko's split brain resolver, with
 * its own decision and its own pace.
 */
@NullMarked
package io.spg99.cluster.downing;

import org.jspecify.annotations.NullMarked;
