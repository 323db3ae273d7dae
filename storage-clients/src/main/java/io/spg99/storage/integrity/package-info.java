/** What a check of the objects of a database is asked, and what it reports. */
@NullMarked
package io.spg99.storage.integrity;

import org.jspecify.annotations.NullMarked;
