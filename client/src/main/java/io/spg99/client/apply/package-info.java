/** The command {@code spg99 apply}, which makes a platform match a file, and {@code spg99 inventory}, which prints that file. */
@NullMarked
package io.spg99.client.apply;

import org.jspecify.annotations.NullMarked;
