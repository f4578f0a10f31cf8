/** What all store files share: headers, checksummed records, manifests and flush watermarks. */
@NullMarked
package io.jumpmq.store.format;

import org.jspecify.annotations.NullMarked;
