/** Writes files so that they survive a crash. */
@NullMarked
package io.spg99.base.file;

import org.jspecify.annotations.NullMarked;
