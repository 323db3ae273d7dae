/**
 * Finds the timelines in the bucket that no database uses, so that the operator can adopt or delete them. A Pageserver
 * reads the bucket, and a control node reads the journal.
 */
@NullMarked
package io.spg99.server.adoption;

import org.jspecify.annotations.NullMarked;
