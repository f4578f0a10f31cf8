/**
 * Values that the broker and both protocols share: field tables, which stay encoded as they arrived, strings, message
 * properties and reply codes.
 */
@NullMarked
package io.jumpmq.value;

import org.jspecify.annotations.NullMarked;
