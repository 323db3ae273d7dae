/** This package verifies the objects that a database needs, and rebuilds the damaged ones. All methods block. */
@NullMarked
package io.spg99.pageserver.integrity;

import org.jspecify.annotations.NullMarked;
