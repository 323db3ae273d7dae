/**
 * Decides which profile a database should have. The decision is a pure function of the writer's load and the owner's
 * limits.
 */
@NullMarked
package io.spg99.lifecycle.autoscale;

import org.jspecify.annotations.NullMarked;
