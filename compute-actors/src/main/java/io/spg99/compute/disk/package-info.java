/** Divides the disk of a compute node among its servers. */
@NullMarked
package io.spg99.compute.disk;

import org.jspecify.annotations.NullMarked;
