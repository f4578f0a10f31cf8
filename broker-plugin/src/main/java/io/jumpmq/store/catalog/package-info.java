@NullMarked
package io.jumpmq.store.catalog;

import org.jspecify.annotations.NullMarked;
