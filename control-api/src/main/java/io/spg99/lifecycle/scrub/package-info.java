/** Has the stored objects of every database verified, regularly and on request. */
@NullMarked
package io.spg99.lifecycle.scrub;

import org.jspecify.annotations.NullMarked;
