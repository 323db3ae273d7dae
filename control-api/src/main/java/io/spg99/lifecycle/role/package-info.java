/** Connects the catalog's shared roles with the compute nodes, whose agents apply them. */
@NullMarked
package io.spg99.lifecycle.role;

import org.jspecify.annotations.NullMarked;
