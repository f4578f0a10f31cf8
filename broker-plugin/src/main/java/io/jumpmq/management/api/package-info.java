/** The resources below {@code /api}, the JSON documents that they return, and the merging of all nodes' responses. */
@NullMarked
package io.jumpmq.management.api;

import org.jspecify.annotations.NullMarked;
