/** Reads which statements run in a server, and their execution statistics. */
@NullMarked
package io.spg99.compute.statement;

import org.jspecify.annotations.NullMarked;
