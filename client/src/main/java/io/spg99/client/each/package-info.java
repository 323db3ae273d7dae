/** The command {@code spg99 each}, which runs a query, a program or an upgrade on many databases. */
@NullMarked
package io.spg99.client.each;

import org.jspecify.annotations.NullMarked;
