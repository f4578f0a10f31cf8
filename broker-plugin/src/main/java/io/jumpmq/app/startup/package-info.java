/** What single and clustered nodes both need to start: the name, the version, TLS files and progress reports. */
@NullMarked
package io.jumpmq.app.startup;

import org.jspecify.annotations.NullMarked;
