@NullMarked
package io.spg99.lifecycle.sql;

import org.jspecify.annotations.NullMarked;
