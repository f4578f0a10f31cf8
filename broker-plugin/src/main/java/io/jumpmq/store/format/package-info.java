@NullMarked
package io.jumpmq.store.format;

import org.jspecify.annotations.NullMarked;
