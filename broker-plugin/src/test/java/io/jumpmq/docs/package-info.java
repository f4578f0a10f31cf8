/** Tests that check the documents against the product. */
@NullMarked
package io.jumpmq.docs;

import org.jspecify.annotations.NullMarked;
