/** This package has the inputs and the report of an integrity check of a database's objects. */
@NullMarked
package io.spg99.storage.integrity;

import org.jspecify.annotations.NullMarked;
