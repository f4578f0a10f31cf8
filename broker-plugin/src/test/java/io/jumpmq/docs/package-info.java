/** Tests that keep the documents true. */
@NullMarked
package io.jumpmq.docs;

import org.jspecify.annotations.NullMarked;
