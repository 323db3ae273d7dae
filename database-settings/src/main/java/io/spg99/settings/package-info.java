/** A database's settings and its owner's rights. The server and the client share them, so they use only the JDK. */
@NullMarked
package io.spg99.settings;

import org.jspecify.annotations.NullMarked;
