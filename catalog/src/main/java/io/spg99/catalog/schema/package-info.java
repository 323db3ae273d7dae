/**
 * Creates and upgrades the catalog's tables with the scripts in this package's resources, and keeps out the programs
 * that do not know a stored format.
 */
@NullMarked
package io.spg99.catalog.schema;

import org.jspecify.annotations.NullMarked;
