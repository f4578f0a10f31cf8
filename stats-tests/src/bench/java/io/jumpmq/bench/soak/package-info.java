/** The soak test: three nodes under churn, whose resources must level off. */
@NullMarked
package io.jumpmq.bench.soak;

import org.jspecify.annotations.NullMarked;
