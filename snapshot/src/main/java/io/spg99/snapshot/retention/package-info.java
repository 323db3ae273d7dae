/**
 * This package decides which objects of a timeline its history, its branches and its readers need, and deletes the
 * others. A seal protects what it needs with a pin, and a reader with a hold.
 */
@NullMarked
package io.spg99.snapshot.retention;

import org.jspecify.annotations.NullMarked;
