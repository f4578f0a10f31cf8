/**
 * Maps keys to buckets. Every {@link io.jumpmq.ring.hash.HashAlgorithm} consists of a key hash and a bucket choice. All
 * functions are pure, allocate nothing and may be called by any thread.
 *
 * <p>Every public type here is public API, and keeps working in later releases.
 */
@NullMarked
package io.jumpmq.ring.hash;

import org.jspecify.annotations.NullMarked;
