/** What a program can know of the machine that it runs on. */
@NullMarked
package io.spg99.base.machine;

import org.jspecify.annotations.NullMarked;
