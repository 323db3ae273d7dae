/** Tests that run each benchmark in its smallest form. They check that it prints its figures, and never its speed. */
@NullMarked
package io.spg99.tests.cluster.bench;

import org.jspecify.annotations.NullMarked;
