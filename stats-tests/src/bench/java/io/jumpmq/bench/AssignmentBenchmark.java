package io.jumpmq.bench;

import io.jumpmq.ring.Assignment;
import io.jumpmq.ring.hash.ElasticHash;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;

/** Membership changes of an elastic queue, and the choice of a key's bucket. */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
@Fork(2)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 3, time = 1)
public class AssignmentBenchmark {
    @Param({"4096", "65536"})
    public int buckets;

    @Param({"12", "1000"})
    public int members;

    private Assignment assignment = Assignment.empty(Assignment.MIN_BUCKETS);
    private long keyHash;

    /** Members join one by one, so that their buckets are scattered as in a real queue. */
    @Setup
    public void fill() {
        assignment = Assignment.empty(buckets);
        for (int member = 0; member < members; member++) {
            assignment = assignment.join("pod-" + member, 1, true);
        }
    }

    @Benchmark
    public Assignment join() {
        return assignment.join("new", 1, false);
    }

    @Benchmark
    public Assignment leave() {
        return assignment.leave("pod-5", 1);
    }

    @Benchmark
    public byte[] encode() {
        return assignment.encode();
    }

    @Benchmark
    @OutputTimeUnit(TimeUnit.NANOSECONDS)
    public int bucket() {
        return ElasticHash.bucket(keyHash++, buckets);
    }
}
