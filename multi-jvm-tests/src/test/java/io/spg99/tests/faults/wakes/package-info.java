/** The seeded test that mixes work with all the ways in which one generation can follow another. */
@NullMarked
package io.spg99.tests.faults.wakes;

import org.jspecify.annotations.NullMarked;
