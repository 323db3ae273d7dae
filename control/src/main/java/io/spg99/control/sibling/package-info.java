/**
 * Serves the statements with which a session creates, lists, changes and drops the other databases of its tenant.
 * {@code SiblingClient} runs on every node, and the rest on the control nodes.
 */
@NullMarked
package io.spg99.control.sibling;

import org.jspecify.annotations.NullMarked;
