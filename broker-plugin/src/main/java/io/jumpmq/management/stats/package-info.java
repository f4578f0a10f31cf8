@NullMarked
package io.jumpmq.management.stats;

import org.jspecify.annotations.NullMarked;
