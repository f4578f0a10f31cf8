/** Concurrency tests of memory visibility, run under jcstress. */
@NullMarked
package io.jumpmq.races;

import org.jspecify.annotations.NullMarked;
