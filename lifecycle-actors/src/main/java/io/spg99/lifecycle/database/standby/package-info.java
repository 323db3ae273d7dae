/** The standby of an awake database: when it starts, when it is replaced, and what users see of it. */
@NullMarked
package io.spg99.lifecycle.database.standby;

import org.jspecify.annotations.NullMarked;
