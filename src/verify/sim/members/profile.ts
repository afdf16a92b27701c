import { seededRandom, type Random } from '../../../base/index.ts'
import { between, chance, pick } from '../draw.ts'
import type { SimBackupPlan } from './sim-backups.ts'
import { DAMAGING_FAULTS, driftOf, SAFE_MODE_FAULTS, STEADY_FAULTS } from './fault-kinds.ts'
import { WORKLOADS, type SimWorkloadName } from './member-sim-workload.ts'
import type { MemberSimRunOptions } from './run.ts'

/** Each of these is in half of the runs. The other workloads are drawn separately. */
const COMMON_WORKLOADS = WORKLOADS.filter(
  (kind) => !['turnover', 'objects', 'deadlines', 'neighbours'].includes(kind),
)

/**
 * Draws a seed's options. Each seed enables only some faults and workloads (swarm testing), so that
 * the others do not mask a rare interaction.
 */
export function drawMemberRun(seed: number): MemberSimRunOptions {
  const random = seededRandom(seed)
  const drawn = drawWithoutObjects(random)
  const workloads: SimWorkloadName[] = [...drawn.load.workloads]
  if (chance(random, 0.25)) workloads.push('objects')
  // These writers do not log in. And a member whose clock runs fast ends calls early, as etcd does.
  const allowsDeadlines = !workloads.includes('access') && driftOf(drawn.faults.kinds) === 0
  if (allowsDeadlines && chance(random, 0.5)) workloads.push('deadlines')
  const kinds = [...drawn.faults.kinds]
  if (chance(random, 0.25)) kinds.push('firewall')
  const backups = chance(random, 0.5) && { backups: drawBackups(random) }
  if (!workloads.includes('access') && chance(random, 0.25)) workloads.push('neighbours')
  const load = { ...drawn.load, workloads }
  return { ...drawn, ...backups, load, faults: { ...drawn.faults, kinds } }
}

function drawBackups(random: Random): SimBackupPlan {
  return {
    changesMs: pick(random, [100, 500, 2_000]),
    snapshotMs: pick(random, [2_000, 8_000, 60_000]),
    keep: pick(random, [1, 2, 24]),
    faultEveryMs: pick(random, [1_000, 5_000]),
  }
}

function drawWithoutObjects(random: Random): MemberSimRunOptions {
  const readMode = chance(random, 0.3) ? 'lease' : 'safe'
  const known = readMode === 'lease' ? STEADY_FAULTS : SAFE_MODE_FAULTS
  const share = pick(random, [0.15, 0.3, 0.6])
  const snapshotCount = pick(random, [20, 100, 1_000, 10_000])
  const members = pick(random, [1, 2, 3, 3, 3, 3, 3, 3, 4, 5, 5, 7])
  const workloads = COMMON_WORKLOADS.filter(() => chance(random, 0.5))
  const drawn = {
    members,
    readMode,
    snapshotCount,
    snapshotCatchupEntries: between(random, 1, snapshotCount),
    lifeMs: between(random, 10, 40) * 1_000,
    load: {
      clients: between(random, 1, 4),
      thinkMs: pick(random, [50, 200, 500, 1_000, 2_000]),
      workloads: chance(random, 0.2) && members > 2 ? [...workloads, 'turnover'] : workloads,
      compactEveryMs: pick(random, [500, 2_000, 8_000]),
      replaceEveryMs: pick(random, [2_000, 8_000]),
    },
    faults: {
      kinds: known.filter(() => chance(random, share)),
      everyMs: pick(random, [500, 1_000, 2_500, 5_000]),
      lastsMs: pick(random, [1_000, 4_000, 8_000]),
    },
    settings: {
      leaseCheckpoint: chance(random, 0.5),
      preVote: chance(random, 0.9),
      strictReconfigCheck: false,
    },
  } satisfies MemberSimRunOptions
  if (members > 2 && chance(random, 0.25)) return withDamage(drawn, chance(random, 0.5))
  const { faults, load } = drawn
  if (load.workloads.includes('turnover') || !chance(random, share)) return drawn
  return { ...drawn, faults: { ...faults, kinds: [...faults.kinds, 'powerCut'] } }
}

/** Adds disk corruption to a run and, with `losesMuch`, the loss of state and log tails. */
function withDamage(drawn: MemberSimRunOptions, losesMuch: boolean): MemberSimRunOptions {
  const { faults, settings } = drawn
  const silent = losesMuch ? ['damage', 'amnesia', 'lostEnd'] : ['damage']
  const kinds = DAMAGING_FAULTS.filter(
    (kind) => silent.includes(kind) || faults.kinds.includes(kind),
  )
  return {
    ...drawn,
    faults: { ...faults, kinds },
    settings: { ...settings, mendsDisk: true },
  }
}
