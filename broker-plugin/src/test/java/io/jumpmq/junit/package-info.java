@NullMarked
package io.jumpmq.junit;

import org.jspecify.annotations.NullMarked;
