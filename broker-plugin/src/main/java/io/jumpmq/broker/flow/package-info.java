@NullMarked
package io.jumpmq.broker.flow;

import org.jspecify.annotations.NullMarked;
