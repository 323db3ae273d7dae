/** Has the stored objects of every database verified, regularly and on request, and serves the reports. */
@NullMarked
package io.spg99.control.integrity;

import org.jspecify.annotations.NullMarked;
