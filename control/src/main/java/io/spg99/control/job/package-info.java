/**
 * Runs the jobs that need a session in a tenant's database, such as schema diffs and table restores. A job blocks a
 * thread of its own on a control node, and logs in through the Gateway as the tenant's user.
 */
@NullMarked
package io.spg99.control.job;

import org.jspecify.annotations.NullMarked;
