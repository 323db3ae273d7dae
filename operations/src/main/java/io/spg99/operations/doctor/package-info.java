/** The checks of {@code spg99 doctor}. They leave nothing behind, and can run beside a node. */
@NullMarked
package io.spg99.operations.doctor;

import org.jspecify.annotations.NullMarked;
