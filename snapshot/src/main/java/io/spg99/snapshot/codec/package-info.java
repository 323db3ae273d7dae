/** The stored objects of a timeline share these encodings of numbers, texts, headers and checksums. */
@NullMarked
package io.spg99.snapshot.codec;

import org.jspecify.annotations.NullMarked;
