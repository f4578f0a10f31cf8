package io.jumpmq.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.security.Permission.Operation;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ScopeTest {
    private static Token token(String scope) {
        return new Token("ada", Set.of(), List.of(Scope.parse(scope).orElseThrow()), Long.MAX_VALUE);
    }

    @ParameterizedTest
    @CsvSource({
        "read:*/*, /, orders, true",
        "write:*/*, /, orders, false",
        "read:%2F/orders, /, orders, true",
        "read:%2F/orders, shop, orders, false",
        "read:*/orders, /, orders-2, false",
        "read:*/orders, /, my-orders, false",
        "read:*/a.c, /, abc, false",
        "read:*/a*b*c, /, a-c-b-c, true",
        "read:*/ab*ba, /, aba, false",
        "read:*/a%2A, /, ab, false",
        "read:*/a%2A, /, a*, true",
        "read:*/{vhost}-*, shop, shop-orders, true",
        "read:*/{vhost}-*, *, shop-orders, false"
    })
    void aScopeMatchesWholeNames(String scope, String vhost, String queue, boolean readable) {
        assertThat(token(scope).allows(vhost, Operation.READ, queue)).isEqualTo(readable);
        assertThat(queue.matches(token(scope).pattern(vhost, Operation.READ))).isEqualTo(readable);
    }

    @Test
    void aScopeWithoutARoutingKeyPartAllowsNoKeyOnATopicExchange() {
        assertThat(token("write:*/*").allowsTopic("/", "x", Operation.WRITE, "eu.1"))
                .isFalse();
        Token europe = token("write:*/x/eu.*");
        assertThat(europe.allowsTopic("/", "x", Operation.WRITE, "eu.1")).isTrue();
        assertThat(europe.allowsTopic("/", "x", Operation.WRITE, "us.1")).isFalse();
        assertThat(europe.allowsTopic("/", "y", Operation.WRITE, "eu.1")).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"openid", "read:*", "read:*/*/*/*", "delete:*/*", "read:%zz/*"})
    void aScopeThatLacksThePermissionSyntaxIsIgnored(String text) {
        assertThat(Scope.parse(text)).isEmpty();
    }
}
