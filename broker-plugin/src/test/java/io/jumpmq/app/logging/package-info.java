@NullMarked
package io.jumpmq.app.logging;

import org.jspecify.annotations.NullMarked;
