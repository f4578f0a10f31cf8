package io.jumpmq.watch;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.testing.LogCheck;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import io.netty.handler.codec.DecoderException;
import io.netty.util.IllegalReferenceCountException;
import java.net.SocketException;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class InternalErrorsTest {
    static Stream<Throwable> bugs() {
        return Stream.of(
                new NullPointerException(),
                new IllegalStateException(new NullPointerException()),
                new IllegalReferenceCountException(0),
                new CompletionException(new AssertionError()),
                new ExecutionException(new ClassCastException()));
    }

    static Stream<Throwable> conditions() {
        return Stream.of(
                new SocketException("Connection reset"),
                new DecoderException(new IndexOutOfBoundsException()),
                new CompletionException(new TimeoutException()),
                new ExecutionException(new AmqpException(ReplyCode.NOT_FOUND, "no queue")),
                new CancellationException(),
                new IllegalStateException("not reachable"),
                new RejectedExecutionException(),
                new IllegalArgumentException());
    }

    @ParameterizedTest
    @MethodSource("bugs")
    void aBugIsLoggedWithItsStack(Throwable bug) {
        InternalErrors.logIfInternal("a test", bug);

        assertThatThrownBy(LogCheck::verify).hasMessageContainingAll("a test failed", "at io.jumpmq.watch.");
    }

    @ParameterizedTest
    @MethodSource("conditions")
    void anExpectedConditionIsNotLogged(Throwable condition) {
        InternalErrors.logIfInternal("a test", condition);

        LogCheck.verify();
    }
}
