@NullMarked
package io.spg99.lifecycle.database.progress;

import org.jspecify.annotations.NullMarked;
