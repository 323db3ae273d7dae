/** Which store has a Safekeeper's seat, and how one that has just got it is given the WAL that the two others have. */
@NullMarked
package io.spg99.safekeeper.store;

import org.jspecify.annotations.NullMarked;
