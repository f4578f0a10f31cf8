@NullMarked
package io.jumpmq.store.writer;

import org.jspecify.annotations.NullMarked;
