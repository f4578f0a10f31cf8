@NullMarked
package io.jumpmq.management.api;

import org.jspecify.annotations.NullMarked;
