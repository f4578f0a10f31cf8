@NullMarked
package io.jumpmq.management.node;

import org.jspecify.annotations.NullMarked;
