/**
 * Runs the catalog's transactions on threads of its own, where tenants take turns. It also has what the tables of all
 * subjects share: the errors, the tallies, and the time by which rows are deleted.
 */
@NullMarked
package io.spg99.catalog.sql;

import org.jspecify.annotations.NullMarked;
