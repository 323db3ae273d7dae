/**
 * Decides who may do what to which database, and says why a request is refused. The operations, the statements of SQL
 * and the routes of the API all apply these rules, which know nothing of HTTP.
 */
@NullMarked
package io.spg99.control.rule;

import org.jspecify.annotations.NullMarked;
