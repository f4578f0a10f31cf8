@NullMarked
package io.jumpmq.store.repair;

import org.jspecify.annotations.NullMarked;
