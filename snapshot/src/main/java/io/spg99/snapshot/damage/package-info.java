/**
 * This package finds damage in layers, run tables and small objects, and writes damaged layers and run tables again.
 */
@NullMarked
package io.spg99.snapshot.damage;

import org.jspecify.annotations.NullMarked;
