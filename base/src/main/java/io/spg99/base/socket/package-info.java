/**
 * This package has Unix sockets and socket factories for PgJDBC, the passwords of Unix sockets, time limits for
 * blocking channels, and the choice of free TCP ports.
 */
@NullMarked
package io.spg99.base.socket;

import org.jspecify.annotations.NullMarked;
