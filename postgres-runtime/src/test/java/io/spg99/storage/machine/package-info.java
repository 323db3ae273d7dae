@NullMarked
package io.spg99.storage.machine;

import org.jspecify.annotations.NullMarked;
