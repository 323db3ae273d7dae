@NullMarked
package io.spg99.lifecycle.database.timeline;

import org.jspecify.annotations.NullMarked;
