/**
 * Connects the catalog's shared roles with the compute nodes, whose agents apply them, and shows which roles a database
 * shares.
 */
@NullMarked
package io.spg99.control.role;

import org.jspecify.annotations.NullMarked;
