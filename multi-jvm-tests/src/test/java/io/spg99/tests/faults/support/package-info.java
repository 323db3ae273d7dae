/** The platforms, loads and faulty devices of the suite {@code faults}. */
@NullMarked
package io.spg99.tests.faults.support;

import org.jspecify.annotations.NullMarked;
