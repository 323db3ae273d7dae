/** Decides how fast a writer may write so that a recovery stays short, and applies that rate to its server. */
@NullMarked
package io.spg99.compute.pace;

import org.jspecify.annotations.NullMarked;
