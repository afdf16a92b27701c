import type { Mutant } from './mutant.ts'
import type { Patch } from './patch.ts'

/** Makes a function return a constant. `head` is the end of its signature. */
function returns(file: string, head: string, value: string): Patch {
  return { file, find: `${head} {`, instead: `${head} { return ${value};` }
}

const SAME_STORE = returns(
  'store/raft/transport/store-tag',
  'other: StoreTag | undefined): boolean',
  'true',
)
const ONE_HISTORY = returns('base/lineage/term-history', 'other: TermHistory): boolean', 'false')
const LEADER_HAS_ALL = returns(
  'store/member/membership/store-guard',
  'hasParted(theirs: TermHistory): boolean',
  'false',
)
const NONE_LOST = returns(
  'base/lineage/term-history',
  'terms: readonly TermStart[], ): number | undefined',
  'undefined',
)
const NOTHING_ASIDE = returns(
  'store/member/repair/rebuild-member',
  'setDifferingAside(deps: MemberDeps, identity: DataDirIdentity): Promise<void>',
  'undefined',
)
const NO_CALLERS: Patch = {
  file: 'store/member/lifecycle/bootstrap',
  find: 'listenPeerUrls.length === 0 || foundingListenMs === 0',
  instead: 'true',
}
const NO_OLDER_BACKUPS = returns(
  'store/backup/archive/stores',
  'clusterId: bigint, ): Promise<string | undefined>',
  'undefined',
)
const BACKUPS_BY_CLUSTER: Patch = {
  file: 'store/snapshot/owner',
  find: 'identity: member.storeIdentity',
  instead: 'identity: undefined',
}

function mutant(name: string, breaks: RegExp, patch: Patch, ...also: Patch[]): Mutant {
  return { name, patch, also, breaks, world: { type: 'unattended' }, seedsMax: 300 }
}

const BLIND = [SAME_STORE, ONE_HISTORY, LEADER_HAS_ALL] as const

/** Members that know a store only by its cluster id. */
export const IDENTITY: readonly Mutant[] = [
  mutant('repairs itself from any store with its cluster id', /last copy/, NOTHING_ASIDE, ...BLIND),
  mutant('founds a store beside one that has grown', /serve two stores/, NO_CALLERS, ...BLIND),
  mutant('takes backups with its cluster id for its own', /would rewind/, BACKUPS_BY_CLUSTER),
  mutant(
    'starts empty and prunes the old backups',
    /last copy/,
    NO_OLDER_BACKUPS,
    BACKUPS_BY_CLUSTER,
    NONE_LOST,
  ),
  mutant('follows a majority whose disks were set back', /last copy/, ONE_HISTORY, LEADER_HAS_ALL),
  mutant('prunes the backups from before its disk was set back', /last copy/, NONE_LOST),
]
