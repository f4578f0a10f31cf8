/** Export and import of definitions in RabbitMQ's JSON format, with the rings. */
@NullMarked
package io.jumpmq.management.definitions;

import org.jspecify.annotations.NullMarked;
