/** The erasure of a database with all its branches, and the receipt that says what is gone and what remains. */
@NullMarked
package io.spg99.control.erasure;

import org.jspecify.annotations.NullMarked;
