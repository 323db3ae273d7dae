/** Reads the settings of a database from a request, and lists the settings and sizes that the platform offers. */
@NullMarked
package io.spg99.control.setting;

import org.jspecify.annotations.NullMarked;
