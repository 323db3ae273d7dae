/** The test that looks for leaks in a platform whose databases come and go. */
@NullMarked
package io.spg99.tests.faults.soak;

import org.jspecify.annotations.NullMarked;
