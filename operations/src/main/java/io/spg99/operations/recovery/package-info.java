/**
 * Saves a platform's keys, copies its bucket, and rebuilds a platform from them. These are the commands {@code spg99
 * backup} and {@code spg99 recover}.
 */
@NullMarked
package io.spg99.operations.recovery;

import org.jspecify.annotations.NullMarked;
