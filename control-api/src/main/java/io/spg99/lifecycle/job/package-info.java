/**
 * What schema diffs and table restores share. Such a job blocks a thread of its own on a control node, and logs in
 * through the Gateway as the tenant's user.
 */
@NullMarked
package io.spg99.lifecycle.job;

import org.jspecify.annotations.NullMarked;
