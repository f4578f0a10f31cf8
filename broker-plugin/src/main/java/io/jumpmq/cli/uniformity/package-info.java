/** {@code jumpmq uniformity}: tests how evenly a ring distributes keys. */
@NullMarked
package io.jumpmq.cli.uniformity;

import org.jspecify.annotations.NullMarked;
