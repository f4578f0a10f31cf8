@NullMarked
package io.jumpmq.management.definitions;

import org.jspecify.annotations.NullMarked;
