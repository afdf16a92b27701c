import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Test } from 'tap'
import { rejudge } from '../../../src/verify/chaos/rejudge.ts'
import type { RunEvidence } from '../../../src/verify/judge/run-evidence.ts'

type Saved = Required<RunEvidence>

/** By the rule that each breaks. They spoil what is there: without evidence they do nothing. */
const PLANTS: Record<string, (saved: Saved) => Partial<RunEvidence>> = {
  hashDiffers: ({ hashes }) => ({
    hashes: hashes.map((each) => (each.member === 'm2' ? { ...each, hash: each.hash + 1 } : each)),
  }),
  revisionFell: ({ revisions }) => ({ revisions: revisions.toReversed() }),
  notRecovered: ({ recovery }) => ({ recovery: { ...recovery, agreedMs: recovery.boundMs + 1 } }),
  accessStolen: ({ access }) => ({ access: { ...access, terms: [] } }),
  staleRead: ({ objects }) => ({
    objects: objects && {
      ...objects,
      lists: objects.lists.map((list) => ({ ...list, notBefore: list.revision + 1 })),
    },
  }),
}

/** Plants violations, one at a time, in what a good run with auth has left in `dir`. */
export async function findsPlanted(t: Test, dir: string): Promise<void> {
  const brokenBy = async (name: string, spoil: (text: string) => string): Promise<string[]> => {
    const file = join(dir, name)
    const text = readFileSync(file, 'utf8')
    writeFileSync(file, spoil(text))
    const { violations } = await rejudge(dir)
    writeFileSync(file, text)
    return [...new Set(violations.map((each) => each.slice(0, each.indexOf(':'))))]
  }
  for (const [rule, plant] of Object.entries(PLANTS)) {
    const broken = await brokenBy('promises.json', (text) => {
      const saved = JSON.parse(text) as Saved
      return JSON.stringify({ ...saved, ...plant(saved) })
    })
    t.same(broken, [rule], `a planted ${rule} is found`)
  }
  const renamed = await brokenBy('states.jsonl', (text) => text.replace('u1', 'u9'))
  t.same(renamed, ['membersDiffer'], 'and a user whom one member alone knows')
}
