/**
 * Chooses the tests of the scripts in {@code .ci}, and keeps the record of {@code .ci/release}. Those scripts compile this
 * package before Maven runs, so its classes use only the JDK.
 */
@NullMarked
package io.spg99.testing.selection;

import org.jspecify.annotations.NullMarked;
