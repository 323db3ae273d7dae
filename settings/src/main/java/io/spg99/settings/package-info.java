/** A database's settings, its owner's rights, and other rules that the server and the client share. They use only the JDK and the module base. */
@NullMarked
package io.spg99.settings;

import org.jspecify.annotations.NullMarked;
