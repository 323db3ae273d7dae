/** Fixtures that the tests of several modules share. No package and no node contains them. */
@NullMarked
package io.spg99.testsupport;

import org.jspecify.annotations.NullMarked;
