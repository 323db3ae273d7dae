/** Tests of how a cluster spreads its CPU load. They need two CPUs that nothing else uses. */
@NullMarked
package io.spg99.tests.cluster.balance;

import org.jspecify.annotations.NullMarked;
