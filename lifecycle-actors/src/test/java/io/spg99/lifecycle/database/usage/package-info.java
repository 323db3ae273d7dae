@NullMarked
package io.spg99.lifecycle.database.usage;

import org.jspecify.annotations.NullMarked;
