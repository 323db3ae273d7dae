/** Fixtures that several suites share. */
@NullMarked
package io.spg99.tests.support;

import org.jspecify.annotations.NullMarked;
