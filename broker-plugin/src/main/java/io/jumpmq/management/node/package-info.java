/** The managed node: what management can read from it, and the operations on it as a whole. */
@NullMarked
package io.jumpmq.management.node;

import org.jspecify.annotations.NullMarked;
