@NullMarked
package io.jumpmq.cli.ring;

import org.jspecify.annotations.NullMarked;
