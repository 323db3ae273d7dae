/** This package masks or empties a branch in the private server of its seal, before the new timeline exists. */
@NullMarked
package io.spg99.pageserver.prepare;

import org.jspecify.annotations.NullMarked;
