package io.jumpmq.cluster;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.LongStream;

/**
 * Gives each seed of a {@link KeyedWorkStory} its plan. The first seeds get plans that are chosen to draw every pair of
 * features together, each as many of the missing pairs as possible. The others get random plans.
 */
final class WorkPlans {
    /** So many random plans contain every pair that is possible. */
    private static final int CANDIDATES = 10_000;

    private static final int MAX_FEATURES = 64;
    private static final List<WorkPlan> FIRST = chooseFirst();

    private WorkPlans() {}

    static WorkPlan of(long seed) {
        return seed >= 1 && seed <= FIRST.size() ? FIRST.get((int) seed - 1) : random(seed);
    }

    /** The pairs of features that some plan has, and that none of these seeds draws. */
    static Set<String> pairsMissingFrom(LongStream seeds) {
        Set<String> missing = new TreeSet<>();
        candidates().forEach(plan -> missing.addAll(namesOfPairs(plan)));
        seeds.forEach(seed -> missing.removeAll(namesOfPairs(of(seed))));
        return missing;
    }

    private static Set<String> namesOfPairs(WorkPlan plan) {
        List<String> features = plan.features();
        Set<String> pairs = new HashSet<>();
        for (int i = 0; i < features.size(); i++) {
            for (String other : features.subList(i + 1, features.size())) {
                pairs.add(features.get(i) + " with " + other);
            }
        }
        return pairs;
    }

    private static WorkPlan random(long seed) {
        return WorkPlan.draw(new Dice(new SplittableRandom(seed).split()));
    }

    private static List<WorkPlan> candidates() {
        return LongStream.rangeClosed(-CANDIDATES, -1)
                .mapToObj(WorkPlans::random)
                .toList();
    }

    private static List<WorkPlan> chooseFirst() {
        List<WorkPlan> candidates = candidates();
        Map<String, Integer> numbers = new HashMap<>();
        List<BitSet> missing =
                candidates.stream().map(plan -> pairsOf(plan, numbers)).toList();
        List<WorkPlan> chosen = new ArrayList<>();
        while (true) {
            BitSet most = Collections.max(missing, Comparator.comparingInt(BitSet::cardinality));
            if (most.isEmpty()) {
                return chosen;
            }
            chosen.add(candidates.get(missing.indexOf(most)));
            BitSet drawn = (BitSet) most.clone();
            missing.forEach(pairs -> pairs.andNot(drawn));
        }
    }

    private static BitSet pairsOf(WorkPlan plan, Map<String, Integer> numbers) {
        int[] features = plan.features().stream()
                .mapToInt(name -> numbers.computeIfAbsent(name, unused -> numbers.size()))
                .toArray();
        BitSet pairs = new BitSet();
        for (int i = 0; i < features.length; i++) {
            for (int j = i + 1; j < features.length; j++) {
                pairs.set(features[i] * MAX_FEATURES + features[j]);
            }
        }
        return pairs;
    }
}
