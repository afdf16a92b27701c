/** Something that once broke a store like this one, and the tests that hold it off here. */
export interface Scenario {
  readonly id: string
  /** What happens, and who met it: numbers are issues of etcd unless another project is named. */
  readonly what: string
  /** Files under `test/`, each with the beginning of a title in it; one bears the id. */
  readonly tests: readonly (readonly [file: string, title: string])[]
}

function scenario(id: string, what: string, ...tests: Scenario['tests']): Scenario {
  return { id, what, tests }
}

/** All of them. Those in this folder run on the simulated cluster, from seeds. */
export const SCENARIOS: readonly Scenario[] = [
  scenario(
    'S1',
    'a crash between saving the applied index and its data (#13766)',
    ['store/state/apply/determinism', 'S1: '],
    ['store/member/crash', 'S1, S2: '],
  ),
  scenario('S2', 'a lone member acknowledges before its log is synced, then dies (#14370)', [
    'store/member/crash',
    'S1, S2: ',
  ]),
  scenario('S3', 'a crash while the store is defragmented (#14685)', [
    'store/member/scenarios/crashes',
    'S3: ',
  ]),
  scenario('S4', 'a crash in a compaction when the newest revision is a delete (#17780)', [
    'store/member/scenarios/crashes',
    'S4: ',
  ]),
  scenario(
    'S5',
    'a transaction that reads a compacted revision (#18667)',
    ['store/state/apply/determinism', 'S5, S6: '],
    ['soak/planted/scenarios', 'S5, S6: '],
  ),
  scenario(
    'S6',
    'the same, applied by a member that has restarted (PR #21432)',
    ['store/state/apply/determinism', 'S5, S6: '],
    ['soak/planted/scenarios', 'S5, S6: '],
  ),
  scenario(
    'S7',
    'progress ahead of events that are still owed (#15220)',
    ['store/server/watch', 'S7: '],
    ['soak/planted/scenarios', 'S7: '],
  ),
  scenario(
    'S8',
    'a watcher of a cut-off member after a snapshot (#15271, #9775)',
    ['store/state/mvcc/watch', 'S8: '],
    ['store/server/watch', 'S8: '],
    ['soak/planted/scenarios', 'S8: '],
  ),
  scenario(
    'S9',
    'many watchers with previous values on one stream (#17529)',
    ['store/state/mvcc/watch', 'S9: '],
    ['store/server/watch', 'S9: '],
    ['soak/planted/scenarios', 'S9: '],
  ),
  scenario(
    'S10',
    'a watch and a compaction exactly on a delete (#18089, #19179)',
    ['store/state/mvcc/watch', 'S10: '],
    ['soak/planted/scenarios', 'S10: '],
  ),
  scenario(
    'S11',
    'a watch of a future revision (#20221)',
    ['store/state/mvcc/watch', 'S11: '],
    ['store/server/watch', 'S11: '],
    ['soak/planted/scenarios', 'S11: '],
  ),
  scenario('S12', 'events told twice after a transaction that also reads (#17247)', [
    'store/member/scenarios/state',
    'S12: ',
  ]),
  scenario('S13', 'two snapshots received in a row (#18055)', [
    'store/member/scenarios/crashes',
    'S13: ',
  ]),
  scenario('S14', 'a snapshot is opened while others write (#20271)', [
    'store/member/scenarios/crashes',
    'S14: ',
  ]),
  scenario(
    'S15',
    'a paused leader, and answers that come late (#20418)',
    ['store/member/crash', 'a paused former leader serves no linearizable read from its '],
    ['soak/member-scenarios', 'S15: '],
  ),
  scenario(
    'S16',
    'a leader blocked in fsync ends or renews leases (#15247, #12528)',
    ['store/member/crash', 'a paused former leader does not revoke a lease that the new '],
    ['store/member/scenarios/leadership', 'S16: '],
  ),
  scenario(
    'S17',
    "the leader's disk hangs (#13527)",
    ['store/member/heal', 'S17: '],
    ['soak/member-scenarios', 'S17, S36: '],
  ),
  scenario('S18', 'auth is enabled while a member lags (#14571, #13984, #11651)', [
    'store/member/scenarios/state',
    'S18: ',
  ]),
  scenario(
    'S19',
    'a promoted learner, after a restart and a snapshot (#19557, #20793)',
    ['store/state/membership/membership', 'S19, S20, S21: '],
    ['store/member/scenarios/members', 'S19, S20, S21: '],
    ['store/state/apply/state-machine', 'S19: '],
  ),
  scenario(
    'S20',
    'an update of a learner makes it no voter (#21694)',
    ['store/state/membership/membership', 'S19, S20, S21: '],
    ['store/member/scenarios/members', 'S19, S20, S21: '],
  ),
  scenario(
    'S21',
    'removed members come back (#20967)',
    ['store/state/membership/membership', 'S19, S20, S21: '],
    ['store/member/scenarios/members', 'S19, S20, S21: '],
  ),
  scenario(
    'S22',
    'a member is added with a wrong URL (#6114)',
    ['store/member/membership', 'S22: '],
    ['store/member/scenarios/members', 'S22: '],
  ),
  scenario('S23', 'a new cluster is forced, and others join it (#14009)', [
    'store/member/membership',
    'S23: ',
  ]),
  scenario(
    'S24',
    'clients with newer revisions than a restored backup (#16028)',
    ['store/snapshot/backup', 'a restore with a revision bump marks all earlier revisions a'],
    ['store/member/scenarios/restore', 'S24: '],
  ),
  scenario('S25', 'the holder of a lock is away for longer than its lease (#11456)', [
    'soak/member-scenarios',
    'S25: ',
  ]),
  scenario('S26', 'a lease over three changes of leader, with checkpoints (#17132)', [
    'store/member/scenarios/leadership',
    'S26: ',
  ]),
  scenario(
    'S27',
    'hundreds of expiries a second, a lease with 100,000 keys (#9360, kubernetes #96836)',
    ['store/state/lease/lessor-property', 'S27: '],
    ['store/state/apply/state-machine', 'S27: '],
    ['store/member/scenarios/leadership', 'S27: '],
  ),
  scenario(
    'S28',
    'a torn end of the log, a sector of zeros in it (#5230, #6515)',
    [
      'store/member/disk/level-disk',
      'a zeroed WAL sector is a torn write in the last batch, and c',
    ],
    [
      'store/member/disk/level-disk',
      'a LevelDB store with a truncated WAL opens with the intact b',
    ],
    ['store/member/scenarios/members', 'S28: '],
    ['soak/member-scenarios', 'S28: '],
    ['store/member/disk/level-log-end', 'S28: '],
  ),
  scenario(
    'S29',
    'a bit flips in the log, its head or the state (Protocol-Aware Recovery)',
    ['store/raft/log/damage', 'the raft log detects a flipped bit in a record, and names it'],
    [
      'store/member/disk/level-disk',
      'a flipped bit in the middle of the WAL fails the open, namin',
    ],
    ['store/member/heal', 'a member recovers from its peers after any one disk record i'],
    ['store/member/log-end', 'in a cluster of five, a member that lost data elects no stal'],
    ['soak/member-scenarios', 'S29: '],
  ),
  scenario(
    'S30',
    'fsync or a read fails once (Rebello et al., ATC 20)',
    ['store/member/snapshot', 'a failed log sync stops the member, which releases its store'],
    ['soak/member-scenarios', 'S30: '],
  ),
  scenario(
    'S31',
    'the disk is full, and then is not (#3591, #7944)',
    ['store/member/heal', 'a member whose disk fills up serves again once there is free'],
    ['soak/member-scenarios', 'S31: '],
    ['store/member/scenarios/full-disk', 'S31: '],
    ['store/member/scenarios/no-room-for-state', 'S31: '],
    ['e2e/store/full-device', 'S31: '],
  ),
  scenario('S32', 'a rename that was never synced (#6368)', ['e2e/store/synced-names', 'S32: ']),
  scenario(
    'S33',
    'what was not synced is gone after a kill (#14143)',
    ['store/member/crash', 'no acknowledged write is lost when all members crash at once'],
    ['soak/member-scenarios', 'S33: '],
  ),
  scenario('S34', 'clocks jump by an hour, drift and stand (Jepsen)', [
    'soak/member-scenarios',
    'S34: ',
  ]),
  scenario('S35', 'one-way and partial partitions, links that flap (#8129, #13665)', [
    'soak/member-scenarios',
    'S35: ',
  ]),
  scenario('S36', 'disks that take 200 ms to seconds (#14027, piraeus #844)', [
    'soak/member-scenarios',
    'S17, S36: ',
  ]),
  scenario('S37', 'a leader among two of five renews leases (PR #18428)', [
    'store/member/scenarios/leadership',
    'S37: ',
  ]),
  scenario(
    'S38',
    'members of two versions, and a snapshot between them (#11716, #15878)',
    ['store/member/scenarios/state', 'S38: '],
    ['e2e/store/old-data', 'a member opens a data directory that Keelson 0.1.0 wrote'],
  ),
  scenario(
    'S39',
    'members that differ are found after compactions, restarts and lags (#13766)',
    ['store/member/scenarios/members', 'S39: '],
    ['store/member/upkeep', 'the periodic hash checks raise CORRUPT for a member whose da'],
    ['store/member/heal', 'a member whose history checksum diverges is rebuilt from the'],
    [
      'store/state/mvcc/history-hash',
      'the history hash does not depend on compaction progress or r',
    ],
  ),
  scenario('S40', 'a put whose answer was lost is sent again (Jepsen)', [
    'soak/member-scenarios',
    'S40: ',
  ]),
]
