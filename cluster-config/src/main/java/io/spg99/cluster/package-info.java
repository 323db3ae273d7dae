/**
 * Adapts Pekko to SPG99. The file spg99.conf holds Pekko's settings, and names the classes of this module that replace
 * Pekko's own.
 */
@NullMarked
package io.spg99.cluster;

import org.jspecify.annotations.NullMarked;
