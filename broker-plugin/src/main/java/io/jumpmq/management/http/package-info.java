/** What the HTTP servers share: threads, limits on connections and memory, routes, requests, responses and JSON. */
@NullMarked
package io.jumpmq.management.http;

import org.jspecify.annotations.NullMarked;
