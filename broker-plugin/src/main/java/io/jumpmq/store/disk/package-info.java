@NullMarked
package io.jumpmq.store.disk;

import org.jspecify.annotations.NullMarked;
