@NullMarked
package io.jumpmq.management.metrics;

import org.jspecify.annotations.NullMarked;
