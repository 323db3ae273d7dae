/**
 * What users see of a database, of its history and of its operations. The API prints these records, and the catalog
 * stores some of them.
 */
@NullMarked
package io.spg99.lifecycle.view;

import org.jspecify.annotations.NullMarked;
