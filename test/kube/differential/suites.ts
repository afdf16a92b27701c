import { createHash } from 'node:crypto'
import { readdirSync } from 'node:fs'
import { basename } from 'node:path'
import type { Step, Suite } from './steps.ts'
import { exactText } from '../../../src/kube/api/numbers/exact-json.ts'

const FOLDER = 'test/kube/differential'

/** A case, ready to run. */
export interface Case {
  readonly title: string
  readonly steps: readonly Step[]
  /** The name of its namespace and of its cluster-scoped objects. */
  readonly id: string
  /** A hash of the steps, which shows that a recording is out of date. */
  readonly hash: string
  /** Why Keelson answers differently, if it is known to. */
  readonly known: string | undefined
}

/** The cases of one file. */
export interface LoadedSuite {
  readonly name: string
  readonly recording: string
  readonly setup: readonly Step[]
  readonly cases: readonly Case[]
}

/** Loads the files of cases/ whose path contains one of the words, or all of them. */
export async function loadSuites(words: readonly string[]): Promise<readonly LoadedSuite[]> {
  const names = readdirSync(`${FOLDER}/cases`, { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.ts'))
    .map((file) => file.slice(0, -'.ts'.length))
    .filter((name) => words.length === 0 || words.some((word) => name.includes(word)))
    .toSorted()
  const suites: LoadedSuite[] = []
  for (const name of names) {
    const { suite } = (await import(`./cases/${name}.ts`)) as { suite?: Suite }
    if (suite === undefined) continue
    const recording = `${FOLDER}/recorded/${basename(name)}.jsonl`
    if (suites.some((one) => one.recording === recording)) throw new Error(`${name} is not unique`)
    suites.push({ name, recording, setup: suite.setup ?? [], cases: casesOf(name, suite) })
  }
  return suites
}

function casesOf(name: string, { cases, known = {} }: Suite): readonly Case[] {
  const reasons = new Map(
    Object.entries(known).flatMap(([reason, titles]) => titles.map((title) => [title, reason])),
  )
  const unknown = [...reasons.keys()].find((title) => !Object.hasOwn(cases, title))
  if (unknown !== undefined) throw new Error(`${name} has no case "${unknown}"`)
  return Object.entries(cases).map(([title, given]) => {
    const steps = [given].flat()
    const id = `case-${hashOf([basename(name), title])}`
    return { title, steps, id, hash: hashOf(steps), known: reasons.get(title) }
  })
}

function hashOf(value: unknown): string {
  return createHash('sha256').update(exactText(value)).digest('hex').slice(0, 8)
}
