/**
 * Finds out what is wrong with a running cluster. Each node examines itself ({@link SelfCheck}) and sends a {@link
 * NodeReport} to the control nodes. There, {@link Diagnosis} turns the reports and the membership into problems.
 */
@NullMarked
package io.spg99.operations.health;

import org.jspecify.annotations.NullMarked;
