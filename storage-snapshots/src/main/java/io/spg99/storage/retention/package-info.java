/** Decides which objects of a timeline its history and its branches need, and deletes the others. */
@NullMarked
package io.spg99.storage.retention;

import org.jspecify.annotations.NullMarked;
