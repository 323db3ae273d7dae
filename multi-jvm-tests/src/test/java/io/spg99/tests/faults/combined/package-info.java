/** The test that combines features: it takes seeded steps on a real platform, and compares each result with a model. */
@NullMarked
package io.spg99.tests.faults.combined;

import org.jspecify.annotations.NullMarked;
