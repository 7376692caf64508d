/** Event age for time-based retention, safe against clock jumps. Start with {@link SegmentAges}. */
@NullMarked
package io.sierra.storage.age;

import org.jspecify.annotations.NullMarked;
