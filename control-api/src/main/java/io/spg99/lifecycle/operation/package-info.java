/**
 * The operations that create, change, rename, delete, undelete and restore a database, with all their rules. The HTTP
 * API and SQL only parse a request, call {@link io.spg99.lifecycle.operation.DatabaseOperations}, and print its result.
 */
@NullMarked
package io.spg99.lifecycle.operation;

import org.jspecify.annotations.NullMarked;
