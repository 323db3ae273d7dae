/** Finds where a database's settings are stored, and says what some of them mean for its server. */
@NullMarked
package io.spg99.lifecycle.setting;

import org.jspecify.annotations.NullMarked;
