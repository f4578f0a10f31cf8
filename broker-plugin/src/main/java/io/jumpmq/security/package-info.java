/** Authentication and authorization: users, password hashes, permissions and SASL mechanisms. */
@NullMarked
package io.jumpmq.security;

import org.jspecify.annotations.NullMarked;
