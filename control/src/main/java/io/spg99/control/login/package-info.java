/** Gives out the credentials and the temporary logins of a database. */
@NullMarked
package io.spg99.control.login;

import org.jspecify.annotations.NullMarked;
