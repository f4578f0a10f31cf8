@NullMarked
package io.jumpmq.app.cluster;

import org.jspecify.annotations.NullMarked;
