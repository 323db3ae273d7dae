/** This package decodes, quotes and hashes text, prints sizes, and suggests corrections of mistyped words. */
@NullMarked
package io.spg99.base.text;

import org.jspecify.annotations.NullMarked;
