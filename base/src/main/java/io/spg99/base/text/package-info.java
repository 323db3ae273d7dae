/** Reads, quotes, compares and prints text. */
@NullMarked
package io.spg99.base.text;

import org.jspecify.annotations.NullMarked;
