package io.jumpmq.testing;

import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Names the errors and exceptions that the broker may log during a test, or during all tests of a class. {@link
 * LogCheck} fails the test for any other.
 */
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.METHOD, ElementType.TYPE})
public @interface ExpectedLog {
    /** A disk has failed. An internal error in the store has an exception, which this does not cover. */
    String STORE_FAILURE = "The store failed and confirms no more messages";

    /** A simulated disk has thrown an exception, which MicroRaft logs with its stack trace. */
    String SIMULATED_DISK_FAULT = "Exception: simulated";

    /** A stored message is damaged. */
    String QUARANTINE = "Quarantined an unreadable message";

    /** A node stops replicating the catalog, and refuses MicroRaft's further calls, because its store has failed. */
    String STOP_AFTER_STORE_FAILURE = ": store failure: ";

    /**
     * Texts that an entry may contain. An entry with an exception is identified by the class and message of its root
     * cause alone, so that an expected message cannot hide an unexpected exception.
     */
    String[] value();
}
