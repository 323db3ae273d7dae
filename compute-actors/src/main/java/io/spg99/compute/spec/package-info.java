/**
 * The values that define a generation: its database, its profile, the point at which it begins, and the node's
 * settings. The other packages of a compute share them.
 */
@NullMarked
package io.spg99.compute.spec;

import org.jspecify.annotations.NullMarked;
