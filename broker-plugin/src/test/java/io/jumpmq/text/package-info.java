@NullMarked
package io.jumpmq.text;

import org.jspecify.annotations.NullMarked;
