/**
 * Takes the reports of imports, and notices when an import has stopped following its source although no command is
 * watching it.
 */
@NullMarked
package io.spg99.control.imports;

import org.jspecify.annotations.NullMarked;
