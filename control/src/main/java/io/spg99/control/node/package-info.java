/**
 * Serves the operator's routes that admit, drain and remove nodes and Safekeeper groups, and that rotate the platform's
 * keys.
 */
@NullMarked
package io.spg99.control.node;

import org.jspecify.annotations.NullMarked;
