import { test } from 'tap'
import { bestFirst, dataOfClaim, rivalsOf } from '../../../src/kube/api/backups/claim-data.ts'
import type {
  ClaimWithStoredVolumes,
  VolumeFileSet,
} from '../../../src/kube/api/backups/claim-data.ts'
import type { VolumeAncestry } from '../../../src/kube/api/objects/lineage/descent.ts'
import { parseVersion } from '../../../src/kube/api/objects/volume-version.ts'

const CLAIM = 'shop/data'

function set(
  volume: string,
  time: number,
  version = '',
  more: Partial<VolumeFileSet> = {},
): VolumeFileSet {
  return { volume, claim: CLAIM, time, version: parseVersion(version), ...more }
}

function facts(bound?: string, descent?: VolumeAncestry): ClaimWithStoredVolumes {
  return { claim: CLAIM, bound, volumes: new Map(bound ? [[bound, descent]] : []) }
}

function ranked(sets: readonly VolumeFileSet[], of: ClaimWithStoredVolumes): string {
  return bestFirst(dataOfClaim(sets, of))
    .map(({ volume, time, relation }) => `${volume}@${time} ${relation}`)
    .join(', ')
}

void test("a claim's data includes its earlier volumes, also in backups that name no claim", async (t) => {
  const sets = [
    set('v1', 1, '', { claim: '' }),
    set('stranger', 2, '', { claim: '' }),
    set('v0', 0),
  ]
  t.equal(ranked(sets, facts('v2', { ancestors: ['v1'] })), 'v1@1 present, v0@0 unrelated')
  t.equal(ranked(sets, facts('v2')), 'v0@0 unrelated', 'an empty claim of that name has no backup')
})

void test('restoring a claim ranks backups newer than the restored one last', async (t) => {
  const sets = [set('v1', 1, '1:a/0'), set('v1', 2, '2:a/0'), set('v1', 3, '3:a/0')]
  const source = { volume: 'v1', time: 2, epoch: 'a/0', position: 2 }
  const expected = 'v1@2 present, v1@1 present, v1@3 displaced'
  t.equal(
    ranked(sets, facts('v2', { ancestors: ['v1'], sources: [source] })),
    expected,
    'into a new volume',
  )
  const inPlace = facts('v1', { ancestors: [], sources: [{ ...source, since: 9 }] })
  t.equal(ranked(sets, inPlace), expected, 'in place')
  t.equal(ranked([...sets, set('v1', 4, '1:a/9:a/0')], inPlace), `v1@4 present, ${expected}`)
})

void test("an empty claim's backup ranks below the backup that was restored into the claim", async (t) => {
  const sets = [set('v1', 1, '1:a/0'), set('v2', 2, '1:b/0')]
  const source = { volume: 'v1', time: 1, epoch: 'a/0', position: 1, since: 9 }
  t.equal(
    ranked(sets, facts('v2', { ancestors: ['v1'], sources: [source] })),
    'v1@1 present, v2@2 displaced',
  )
})

void test('backups whose times contradict their lineage are ambiguous unless the claim is bound', async (t) => {
  const sets = [set('v1', 5, '2:a/0'), set('v2', 3, '1:b/0', { ancestors: ['v1'] })]
  const rivals = (of: ClaimWithStoredVolumes) => {
    const all = bestFirst(dataOfClaim(sets, of))
    return [all[0], ...rivalsOf(all[0] as VolumeFileSet, all)].map((one) => one?.volume)
  }
  t.same(rivals(facts()), ['v1', 'v2'])
  t.same(rivals(facts('v1')), ['v1'])
  t.same(rivals(facts('v2', { ancestors: ['v1'] })), ['v2'])
})

void test("a claim's backups are ranked correctly after repeated and undone rewinds", async (t) => {
  const sets = [set('v1', 10, '1:a/0'), set('v1', 30, '3:a/0')]
  const rewinds = (...steps: readonly (readonly [to: number, askedAt: number])[]) => {
    const sources = steps.map(([time, askedAt]) => ({
      volume: 'v1',
      time,
      askedAt,
      since: askedAt,
    }))
    return ranked(sets, facts('v1', { ancestors: [], sources: sources.toReversed() }))
  }
  t.equal(rewinds([25, 40], [15, 50]), 'v1@10 present, v1@30 displaced', 'further back')
  t.equal(rewinds([15, 40], [45, 50]), 'v1@10 present, v1@30 displaced', 'to after the first one')
  t.equal(rewinds([15, 40], [40, 50]), 'v1@30 present, v1@10 present', 'undone')
})

void test('a recreated PersistentVolume keeps the backup lineage of its files', async (t) => {
  const sets = [set('v1', 10, '1:a/9:a/0'), set('v1', 20, '1:b/0:a/9:a/0')]
  const sources = [{ volume: 'v1', time: 5, since: 9, askedAt: 6 }]
  t.equal(ranked(sets, facts('v1', { ancestors: [], sources })), 'v1@20 present, v1@10 present')
})

void test("a cloned claim inherits only the original's backups from before the clone", async (t) => {
  const sets = [1, 3].map((time) => set('v1', time, `${time}:a/0`, { claim: 'shop/original' }))
  const sources = [{ volume: 'v1', time: 2, epoch: 'a/0', position: Number.MAX_SAFE_INTEGER }]
  t.equal(ranked(sets, facts('v2', { ancestors: ['v1'], sources })), 'v1@1 present')
})
