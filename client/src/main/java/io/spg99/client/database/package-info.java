/** Lists databases, prints them and waits for their states, for all commands that do so. */
@NullMarked
package io.spg99.client.database;

import org.jspecify.annotations.NullMarked;
