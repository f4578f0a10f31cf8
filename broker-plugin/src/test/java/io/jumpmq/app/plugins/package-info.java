@NullMarked
package io.jumpmq.app.plugins;

import org.jspecify.annotations.NullMarked;
