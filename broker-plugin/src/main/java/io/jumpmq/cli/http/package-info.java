/** The command line's client for the management API: address, credentials, requests and errors. */
@NullMarked
package io.jumpmq.cli.http;

import org.jspecify.annotations.NullMarked;
