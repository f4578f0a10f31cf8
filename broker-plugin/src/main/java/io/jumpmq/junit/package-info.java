/**
 * A JUnit Jupiter extension that runs a broker for a test class. JUnit is a provided dependency.
 *
 * <p>Every public type here is public API, and keeps working in later releases.
 */
@NullMarked
package io.jumpmq.junit;

import org.jspecify.annotations.NullMarked;
