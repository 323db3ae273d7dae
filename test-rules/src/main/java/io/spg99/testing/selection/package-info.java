/**
 * Chooses the tests of {@code .ci/run} and {@code .ci/quick}. Those scripts compile this package before Maven runs, so
 * its classes use only the JDK.
 */
@NullMarked
package io.spg99.testing.selection;

import org.jspecify.annotations.NullMarked;
