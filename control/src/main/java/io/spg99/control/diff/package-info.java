/** Compares the schemas of two databases or moments, as pg_dump prints them. */
@NullMarked
package io.spg99.control.diff;

import org.jspecify.annotations.NullMarked;
