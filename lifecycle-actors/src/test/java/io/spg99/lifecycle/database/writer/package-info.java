@NullMarked
package io.spg99.lifecycle.database.writer;

import org.jspecify.annotations.NullMarked;
