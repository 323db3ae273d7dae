/** The options that several commands share: a database's settings, its PostgreSQL, and times. */
@NullMarked
package io.spg99.client.option;

import org.jspecify.annotations.NullMarked;
