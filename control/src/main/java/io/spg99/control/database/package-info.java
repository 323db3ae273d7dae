/**
 * Serves the routes that create, branch, list, describe, change, upgrade and delete databases, and those that list and
 * end their clients. It reads and prints their fields, and {@code control.operation} does the work.
 */
@NullMarked
package io.spg99.control.database;

import org.jspecify.annotations.NullMarked;
