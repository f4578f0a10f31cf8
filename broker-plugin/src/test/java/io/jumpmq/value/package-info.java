/** Tests of field table values. */
@NullMarked
package io.jumpmq.value;

import org.jspecify.annotations.NullMarked;
