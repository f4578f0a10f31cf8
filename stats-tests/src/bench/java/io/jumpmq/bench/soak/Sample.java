package io.jumpmq.bench.soak;

import io.jumpmq.bench.suite.Commands;
import io.jumpmq.bench.suite.Node;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A node's resources at one moment.
 *
 * @param details the JVM's class histogram and summary of native memory
 */
record Sample(Map<Resource, Double> values, String details) {
    /** Samples a node. Taking the class histogram causes a full garbage collection first. */
    static Sample of(Node node) throws IOException {
        String pid = Long.toString(node.pid());
        double resident = node.residentKilobytes();
        String details = Commands.run(List.of(
                "jcmd",
                "-J-XX:TieredStopAtLevel=1",
                "-J-Dsun.tools.attach.attachTimeout=60000",
                pid,
                "GC.class_histogram\nVM.native_memory summary scale=KB"));
        double committed = number(details, "Total: .*committed=(\\d+)");
        double heap = number(details, "Java Heap .*committed=(\\d+)");
        return new Sample(
                Map.of(
                        Resource.HEAP,
                        number(details, "Total +\\d+ +(\\d+)") / 1024 / 1024,
                        Resource.OBJECTS,
                        ownObjects(details),
                        Resource.NATIVE,
                        (committed - heap) / 1024,
                        Resource.RESIDENT,
                        resident / 1024,
                        Resource.DESCRIPTORS,
                        (double) entries(Path.of("/proc", pid, "fd")).size(),
                        Resource.THREADS,
                        (double) entries(Path.of("/proc", pid, "task")).size(),
                        Resource.DISK,
                        bytes(node.data()) / 1024.0 / 1024),
                details);
    }

    private static double ownObjects(String histogram) {
        return Pattern.compile(": +(\\d+) +\\d+ +io\\.jumpmq\\.")
                .matcher(histogram)
                .results()
                .mapToLong(line -> Long.parseLong(line.group(1)))
                .sum();
    }

    private static double number(String text, String pattern) throws IOException {
        Matcher matcher = Pattern.compile(pattern).matcher(text);
        if (!matcher.find()) {
            throw new IOException("the output of jcmd does not match '" + pattern + "':\n" + text);
        }
        return Double.parseDouble(matcher.group(1));
    }

    /** The total size of a directory's files. A file that the node deletes meanwhile counts as 0. */
    private static long bytes(Path directory) throws IOException {
        long sum = 0;
        for (Path entry : entries(directory)) {
            sum += Files.isDirectory(entry) ? bytes(entry) : entry.toFile().length();
        }
        return sum;
    }

    private static List<Path> entries(Path directory) throws IOException {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.toList();
        }
    }
}
