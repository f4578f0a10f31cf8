/*
 * Rule 10 of docs/decisions/0012-replication.md: which replica may lead after restarts. ./check runs this model.
 *
 * Three replicas. The catalog is a correct log that leaders read late. Its view of which nodes are up may be wrong, so
 * an election can happen at any time. Nodes lose power any number of times, and one disk is damaged or set back.
 * Sets of nodes and sets of messages are bit masks. Not modelled: deletions, changes of the group size, time.
 */
#ifndef EPOCHS
#define EPOCHS 2
#endif
#ifndef MESSAGES
#define MESSAGES 1
#endif

#define INTACT 0
#define DAMAGED 1
#define RESTORED 2
#define UNMARKED 3 /* Restored without the mark: outside the fault model. */
#ifndef DISK
#define DISK INTACT
#endif

/* Each variant changes one part of the rule. */
#define ONLY_MAJORITIES 1 /* The elections that need no wait. */
#define CONFIRMS_WITH_CANDIDATES 2
#define IGNORES_MARK 3
#define FORGETS_MARK 4
#define IGNORES_PROGRESS 5
#define TRUSTS_DAMAGED 6
#define TRUSTS_OUT_OF_SYNC 7
#ifndef VARIANT
#define VARIANT 0
#endif

#define MINIMUM 2
#define BIT(n) (1 << (n))
#define IN(n, set) (((set) & BIT(n)) != 0)
#define SIZE(set) (IN(0, set) + IN(1, set) + IN(2, set))
#define ADD(n, set) set = set | BIT(n)
#define DROP(n, set) set = set & ~BIT(n)

/* The catalog. */
byte epoch = 1, leader, inSync = 7, candidates, fromBackup, reported[3];

/* Each node's disk, and the epoch that it has flushed. */
byte stored[3], progress[3], known[3];
byte stopped;

/* What each leader has in memory. */
typedef Leadership {
    byte messages;
    byte step;    /* Its progress; 0: the node does not lead. */
    byte awaited; /* The in-sync set as it knows it. */
    bool mayConfirm;
    byte flushed; /* The replicas that have flushed this step. */
    byte renewed; /* The replicas whose new generation it does not know yet. */
}
Leadership led[3];
bool isLeaderCurrent;

/* The one bad disk, and the copy that it is set back to. */
byte victim, copyStored, copyProgress;
bool hasLost, isLossUnreported;

byte published, confirmed;
hidden byte i, lacking;

#define LEADS(n) (led[n].step > 0)
#define MAY_REQUEST(n) (LEADS(n) && leader == n && isLeaderCurrent)
#define FOLLOWS(f, n) (LEADS(n) && !IN(f, stopped) && known[f] == known[n] && !IN(f, led[n].renewed))
#define TRUSTED (VARIANT == IGNORES_MARK -> candidates : candidates & ~fromBackup)

/* ReplicaSet.mayElect, or one of the two conditions of ReplicaDraft.chooseCandidate. */
#define ELECTS(set) (((set) & ~candidates) == 0 && ((inSync == 0 && (set) == candidates) \
    || (((set) & TRUSTED) != 0 && (VARIANT != ONLY_MAJORITIES || SIZE(set) >= MINIMUM))))
#define REACHES(n, other) (VARIANT == IGNORES_PROGRESS || reported[n] >= reported[other])
#define WINS(n, a, b) (ELECTS(BIT(n) | BIT(a) | BIT(b)) && REACHES(n, a) && REACHES(n, b))
#define SERVES(pair) ((inSync & (pair)) != 0 || ((candidates & (pair)) != 0 && ELECTS(candidates & (pair))))

inline check() {
    lacking = 0;
    for (i : 0 .. 2) {
        if :: (confirmed & ~stored[i]) != 0 && !(isLossUnreported && IN(i, victim)) -> ADD(i, lacking) :: else fi
    }
    /* Every replica in sync has every confirmed message. */
    assert((inSync & lacking) == 0);
    /* Any two nodes with intact disks have a leader, or can elect one. */
    assert(DISK == UNMARKED || ((SERVES(3) || victim & 3) && (SERVES(5) || victim & 5) && (SERVES(6) || victim & 6)))
}

inline resign(n) {
    led[n].messages = 0; led[n].step = 0; led[n].awaited = 0;
    led[n].mayConfirm = false; led[n].flushed = 0; led[n].renewed = 0
}

inline dismiss(n) { DROP(n, candidates); DROP(n, fromBackup); reported[n] = 0 }

inline dismissAll() {
    if :: SIZE(inSync) >= MINIMUM -> dismiss(0); dismiss(1); dismiss(2) :: else fi;
    isLeaderCurrent = false
}

inline elect(n) { ADD(n, inSync); dismiss(n); epoch++; leader = n; isLeaderCurrent = false; check() }

inline readCatalog(n) {
    if
    :: known[n] < epoch ->
        resign(n);
        known[n] = epoch;
        if
        :: leader == n && IN(n, inSync) -> led[n].messages = stored[n]; led[n].step = epoch * (MESSAGES + 1)
        :: else
        fi
    :: else
    fi;
    if
    :: LEADS(n) ->
        isLeaderCurrent = true;
        led[n].awaited = inSync;
        led[n].mayConfirm = SIZE(inSync) >= MINIMUM && (candidates == 0 || VARIANT == CONFIRMS_WITH_CANDIDATES);
        led[n].flushed = led[n].flushed & ~led[n].renewed;
        led[n].renewed = 0
    :: else
    fi
}

inline restart(n) {
    if :: IN(n, inSync | candidates) || VARIANT == TRUSTS_OUT_OF_SYNC ->
        DROP(n, inSync); ADD(n, candidates); reported[n] = progress[n]
    :: else
    fi;
    if :: VARIANT == FORGETS_MARK -> DROP(n, fromBackup) :: else fi;
    if
    :: isLossUnreported && IN(n, victim) ->
        isLossUnreported = false;
        if
        :: DISK == DAMAGED && VARIANT != TRUSTS_DAMAGED -> dismiss(n)
        :: DISK == RESTORED && IN(n, candidates) -> ADD(n, fromBackup)
        :: else
        fi
    :: else
    fi;
    /* The new generation makes every earlier request stale. */
    isLeaderCurrent = false;
    for (i : 0 .. 2) { if :: LEADS(i) -> ADD(n, led[i].renewed) :: else fi }
    DROP(n, stopped);
    known[n] = epoch
}

inline flush(f, n) { stored[f] = led[n].messages; progress[f] = led[n].step; ADD(f, led[n].flushed); check() }

/* A follower deletes what its leader lacks, flushes the rest, and joins or leaves the in-sync set. */
#define FOLLOWER(f, n) \
    :: d_step { FOLLOWS(f, n) -> stored[f] = stored[f] & led[n].messages; check() } \
    :: d_step { FOLLOWS(f, n) -> flush(f, n) } \
    :: d_step { MAY_REQUEST(n) && IN(f, led[n].flushed & ~inSync) -> \
        ADD(f, led[n].awaited); ADD(f, inSync); dismiss(f); dismissAll(); check() } \
    :: d_step { MAY_REQUEST(n) -> \
        dismissAll(); if :: SIZE(inSync) > MINIMUM -> DROP(f, inSync) :: else fi; check() }

#define self _pid
#define left ((_pid + 1) % 3)
#define right ((_pid + 2) % 3)

active [3] proctype node() {
end:
    do
    :: d_step { !IN(self, stopped) -> readCatalog(self) }
    :: d_step { epoch < EPOCHS && (IN(self, inSync) || WINS(self, self, self) || WINS(self, left, left)
            || WINS(self, right, right) || WINS(self, left, right)) -> elect(self) }

    :: d_step { LEADS(self) && published < MESSAGES ->
        ADD(published, led[self].messages); published++; led[self].step++; led[self].flushed = 0 }
    :: d_step { LEADS(self) -> flush(self, self) }
    :: d_step { led[self].mayConfirm && (led[self].awaited & ~led[self].flushed) == 0 ->
        confirmed = confirmed | led[self].messages; check() }
    FOLLOWER(left, self)
    FOLLOWER(right, self)

    /* A node that is merely absent takes no steps, so a power loss and the restart are one step. */
    :: d_step { resign(self); restart(self); check() }
    :: d_step { DISK != INTACT && victim == 0 ->
        victim = BIT(self); copyStored = (DISK == DAMAGED -> 0 : stored[self]); copyProgress = progress[self] }
    :: d_step { IN(self, victim) && !hasLost ->
        resign(self); ADD(self, stopped); hasLost = true; isLossUnreported = true;
        stored[self] = copyStored; progress[self] = copyProgress; copyStored = 0; copyProgress = 0; check() }
    od
}
