/**
 * Records who has asked for what, in the audit log and among the events, and serves the audit log. Entries reach the
 * catalog within fixed limits of memory and space.
 */
@NullMarked
package io.spg99.control.audit;

import org.jspecify.annotations.NullMarked;
