@NullMarked
package io.jumpmq.cli.uniformity;

import org.jspecify.annotations.NullMarked;
