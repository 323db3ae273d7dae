/** A seal writes these objects once, to say how its timeline begins. */
@NullMarked
package io.spg99.snapshot.origin;

import org.jspecify.annotations.NullMarked;
