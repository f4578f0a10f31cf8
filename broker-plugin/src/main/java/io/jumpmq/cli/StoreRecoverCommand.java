package io.jumpmq.cli;

import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.common.ExitCodes;
import io.jumpmq.cli.common.UsageException;
import io.jumpmq.cluster.OfflineReplay;
import io.jumpmq.store.repair.RecoveryPlan;
import io.jumpmq.store.repair.StoreInspection;
import io.jumpmq.store.repair.StoreInspection.Finding;
import io.jumpmq.text.Amounts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code jumpmq store recover}: continues from one node after a cluster has lost its majority. */
@Command(
        name = "recover",
        description = {
            "Makes a stopped node, or one node's backup, the only member of a new cluster."
                    + " Use it when a majority of the nodes is permanently lost.",
            "It first lists how many messages each queue would keep, and asks for confirmation."
                    + " If you give several directories, it only reports which directory is the newest."
        },
        mixinStandardHelpOptions = true)
final class StoreRecoverCommand implements Callable<Integer> {
    private final Console console;

    @Parameters(paramLabel = "DIRECTORY", arity = "1..*", description = "The data directory.")
    private List<Path> directories = List.of();

    @Option(names = "--yes", description = "Do not ask for confirmation.")
    private boolean yes;

    StoreRecoverCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() {
        try {
            return directories.size() == 1 ? recover(directories.get(0)) : compare();
        } catch (IOException e) {
            throw new UsageException(String.valueOf(e.getMessage()));
        }
    }

    private int recover(Path directory) throws IOException {
        try (StoreInspection store = StoreInspection.open(directory)) {
            Optional<RecoveryPlan> plan = store.planRecovery(OfflineReplay::run);
            if (plan.isEmpty()) {
                console.print("The directory belongs to no cluster, so it needs no recovery; nothing was changed.\n");
                return ExitCodes.OK;
            }
            show(directory, plan.get());
            store.check()
                    .findings()
                    .forEach(damage -> console.print("  " + damage.file() + ": " + damage.what() + "\n"));
            console.print(
                    "Whatever the other nodes have confirmed without this one is missing too. They can never rejoin with"
                            + " their data, so continue only if a majority is lost for good.\n");
            if (!yes && !(console.interactive() && console.confirms("Do you want to continue from this node alone?"))) {
                console.print("Nothing was changed. Run again with --yes to continue from this node alone.\n");
                return ExitCodes.NO;
            }
            List<Finding> told = store.recover(OfflineReplay::run);
            console.print("Recovery complete. The former catalog and log are kept with the suffix .damaged.\n");
            told.forEach(more -> console.print(more.what() + "\n"));
            return ExitCodes.OK;
        }
    }

    private int compare() throws IOException {
        Map<Path, RecoveryPlan> plans = new LinkedHashMap<>();
        for (Path directory : directories) {
            try (StoreInspection store = StoreInspection.open(directory)) {
                plans.put(
                        directory,
                        store.planRecovery(OfflineReplay::run)
                                .orElseThrow(() -> new UsageException(directory + " belongs to no cluster")));
            }
        }
        if (plans.values().stream().map(RecoveryPlan::cluster).distinct().count() > 1) {
            throw new UsageException(
                    "these directories belong to different clusters, so none is the newest. A recovery founds a new cluster: choose a directory from after the last one");
        }
        plans.forEach(this::show);
        RecoveryPlan newestPlan = RecoveryPlan.newest(plans.values());
        Path newest = directories.stream()
                .filter(directory -> newestPlan.equals(plans.get(directory)))
                .findFirst()
                .orElseThrow();
        console.print(
                "Nothing was changed. The newest is " + newest + "; run this command again with only that one.\n");
        plans.keySet().stream()
                .filter(other -> !other.equals(newest))
                .forEach(other -> showBeyond(other, Objects.requireNonNull(plans.get(other)), newestPlan));
        return ExitCodes.NO;
    }

    private void showBeyond(Path directory, RecoveryPlan plan, RecoveryPlan newest) {
        List<RecoveryPlan.Queue> beyond = plan.queuesBeyond(newest);
        if (!beyond.isEmpty()) {
            console.print(
                    "Keep " + directory
                            + " too, because the newest lacks messages that it has. Recover it separately, start it without the cluster options, and consume or shovel these queues:\n");
            beyond.forEach(queue -> console.print("  queue '" + queue.name() + "' in vhost '" + queue.vhost() + "'\n"));
        }
    }

    private void show(Path directory, RecoveryPlan plan) {
        console.print(
                plan.cluster() == null
                        ? directory + " has already left its cluster, or has not finished joining it.\n"
                        : directory + " has the cluster's definitions up to change " + plan.appliedIndex() + ".\n");
        for (RecoveryPlan.Queue queue : plan.queues()) {
            String kept = "keeps " + Amounts.counted(queue.messages(), "message");
            console.print("  queue '" + queue.name() + "' in vhost '" + queue.vhost() + "' "
                    + switch (queue.part()) {
                        case COMPLETE -> kept;
                        case BEHIND -> kept + ", and may lack confirmed ones: this replica was not in sync";
                        case TAKEN_OVER -> kept + "; other nodes may have had more";
                        case NONE -> "loses all its messages, which were on other nodes";
                    }
                    + "\n");
        }
        plan.notes().forEach(note -> console.print(note + "\n"));
    }
}
