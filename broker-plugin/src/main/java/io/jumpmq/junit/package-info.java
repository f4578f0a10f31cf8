/** A JUnit Jupiter extension that runs a broker for a test class. JUnit is a provided dependency. */
@NullMarked
package io.jumpmq.junit;

import org.jspecify.annotations.NullMarked;
