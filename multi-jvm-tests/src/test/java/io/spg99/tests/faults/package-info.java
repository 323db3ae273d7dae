/** The suite {@code faults}: platforms whose processes, disks or links fail under load. */
@NullMarked
package io.spg99.tests.faults;

import org.jspecify.annotations.NullMarked;
