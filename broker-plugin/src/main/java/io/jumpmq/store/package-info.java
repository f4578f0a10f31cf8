/**
 * The data directory. {@link io.jumpmq.store.DiskStore} opens its three parts: {@code messages} (with the threads in
 * {@code writer}), {@code catalog} and {@code raft}. They share {@code format} and {@code disk}. The file formats are
 * in {@code docs/internals/store-format.md}.
 */
@NullMarked
package io.jumpmq.store;

import org.jspecify.annotations.NullMarked;
