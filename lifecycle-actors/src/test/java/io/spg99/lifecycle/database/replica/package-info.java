@NullMarked
package io.spg99.lifecycle.database.replica;

import org.jspecify.annotations.NullMarked;
