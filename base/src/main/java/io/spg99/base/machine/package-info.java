/** This package finds this machine's own addresses, and the ports on which its processes listen. */
@NullMarked
package io.spg99.base.machine;

import org.jspecify.annotations.NullMarked;
