/** The values that describe a database, as its journal stores them and as requests carry them. */
@NullMarked
package io.spg99.lifecycle.model;

import org.jspecify.annotations.NullMarked;
