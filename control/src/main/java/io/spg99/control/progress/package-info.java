/** Shows the records of long operations, and cancels them. */
@NullMarked
package io.spg99.control.progress;

import org.jspecify.annotations.NullMarked;
