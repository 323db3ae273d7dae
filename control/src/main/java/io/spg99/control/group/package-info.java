/** Places databases in Safekeeper groups, and empties the groups that are drained or lost. */
@NullMarked
package io.spg99.control.group;

import org.jspecify.annotations.NullMarked;
