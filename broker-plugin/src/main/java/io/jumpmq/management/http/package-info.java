@NullMarked
package io.jumpmq.management.http;

import org.jspecify.annotations.NullMarked;
