/** {@code jumpmq ring} and the elastic queue commands of {@code jumpmq queues}: inspect and change where keys go. */
@NullMarked
package io.jumpmq.cli.ring;

import org.jspecify.annotations.NullMarked;
