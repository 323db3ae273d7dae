@NullMarked
package io.spg99.lifecycle.database.scaling;

import org.jspecify.annotations.NullMarked;
