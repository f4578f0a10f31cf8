@NullMarked
package io.jumpmq.store.messages;

import org.jspecify.annotations.NullMarked;
