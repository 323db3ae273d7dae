/** The commands about who may call the API: keys, grants, people and saved logins. */
@NullMarked
package io.spg99.client.command.access;

import org.jspecify.annotations.NullMarked;
