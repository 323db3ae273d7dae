/**
 * Holds the operations that create, change, rename, delete, undelete, restore and upgrade a database. The HTTP API and
 * SQL only parse a request, call {@code DatabaseOperations}, and print its result.
 */
@NullMarked
package io.spg99.control.operation;

import org.jspecify.annotations.NullMarked;
