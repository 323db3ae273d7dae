/** Imports a dump file. It is read twice: once to check it and to count its rows, and once to load it. */
@NullMarked
package io.spg99.client.transfer.file;

import org.jspecify.annotations.NullMarked;
