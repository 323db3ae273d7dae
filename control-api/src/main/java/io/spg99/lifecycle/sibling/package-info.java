/**
 * Serves the statements with which a session creates, lists, changes and drops the other databases of its tenant.
 * {@link io.spg99.lifecycle.sibling.SiblingClient} runs on every node, and the rest on the control nodes.
 */
@NullMarked
package io.spg99.lifecycle.sibling;

import org.jspecify.annotations.NullMarked;
