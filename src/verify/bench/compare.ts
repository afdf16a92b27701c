import { setTimeout as wait } from 'node:timers/promises'
import { errorText } from '../../base/index.ts'
import {
  SkippedError,
  title,
  type BenchTimes,
  type Case,
  type Subject,
  type Titled,
} from './case.ts'
import type { Contender } from './contender.ts'
import { middle, type Figures } from './figures.ts'
import { startFilled } from './filled-cluster.ts'
import { generateAt } from './load/load-figures.ts'

/** A pause after filling, for the servers' background writes to finish. */
const SETTLE_MS = 2000

/** A fresh server's warm-up, as a multiple of a case's warm-up. */
const STAGE_WARMTH = 4

/** A case's results, in contender order. Undefined for a contender that was not measured. */
export interface Comparison {
  readonly on: Titled
  readonly figures: readonly (Figures | undefined)[]
}

/** The result of a benchmark run. */
export interface BenchResult {
  readonly comparisons: readonly Comparison[]
  /** Skipped cases, with the reason. */
  readonly skipped: readonly string[]
  /** Failed cases, with the error. */
  readonly failed: readonly string[]
}

/** Receives one-line progress messages. */
export type Progress = (text: string) => void

/**
 * Runs all cases. Cases with the same member and key counts share one cluster per contender. The
 * clusters are measured alternately, so that noise on the machine affects all alike. The last
 * contender is the reference.
 */
export async function compare(
  contenders: readonly Contender[],
  cases: readonly Case[],
  times: BenchTimes,
  progress: Progress,
): Promise<BenchResult> {
  const bench = new Bench(contenders, times, progress, cases.length)
  for (const stage of stages(cases)) await bench.runStage(stage)
  return bench.result
}

class Bench {
  readonly result = {
    comparisons: [] as Comparison[],
    skipped: [] as string[],
    failed: [] as string[],
  }
  readonly #contenders: readonly Contender[]
  readonly #times: BenchTimes
  readonly #progress: Progress
  readonly #cases: number
  #begun = 0

  constructor(
    contenders: readonly Contender[],
    times: BenchTimes,
    progress: Progress,
    cases: number,
  ) {
    this.#contenders = contenders
    this.#times = times
    this.#progress = progress
    this.#cases = cases
  }

  async runStage(stage: Stage): Promise<void> {
    const { cases, keys, members } = stage
    const subjects: Subject[] = []
    try {
      for (const contender of this.#contenders) {
        this.#progress(`starting ${contender.name}: ${members} member(s), ${keys} keys`)
        const cluster = await startFilled(contender, members, keys)
        subjects.push({ contender, cluster, keys })
      }
      if (keys > 0) for (const subject of subjects) await this.#warm(subject)
      await wait(SETTLE_MS)
      for (const on of cases) await this.#runCase(on, subjects)
    } catch (error) {
      this.result.failed.push(`${members} member(s) with ${keys} keys: ${errorText(error)}`)
    } finally {
      for (const { cluster } of subjects) await cluster.stop()
    }
  }

  /** Warms a server up, because a fresh one is not representative. */
  async #warm(subject: Subject): Promise<void> {
    this.#progress(`warming ${subject.contender.name}`)
    const { warmMs } = this.#times
    const times = { warmMs: 0, measureMs: warmMs * STAGE_WARMTH }
    await generateAt('80 % get, 20 % put', { inFlight: 100 }, subject, times)
  }

  async #runCase(on: Case, subjects: readonly Subject[]): Promise<void> {
    this.#begun += 1
    const reference = subjects.at(-1)
    if (reference === undefined) throw new Error('a bench has contenders')
    const measure = await this.#attempt(title(on), '', () => on.prepare(reference, this.#times))
    if (measure === undefined) return
    const { rounds: usual } = this.#times
    const count = usual === 1 ? 1 : (on.rounds ?? usual)
    const rounds = new Map<Subject, Figures[]>(subjects.map((subject) => [subject, []]))
    for (let round = 1; round <= count; round++) {
      for (const [subject, figures] of rounds) {
        const place = `${title(on)}: ${subject.contender.name}`
        const turn = `, round ${round} of ${count}`
        const found = await this.#attempt(place, turn, () => measure(subject, this.#times))
        if (found === undefined) rounds.delete(subject)
        else figures.push(found)
      }
    }
    const figures = subjects.map((subject) => rounds.get(subject))
    this.result.comparisons.push({ on, figures: figures.map((each) => each && middle(each)) })
  }

  /** Records a failure and returns undefined, so that the other cases still run. */
  async #attempt<T>(place: string, turn: string, run: () => Promise<T>): Promise<T | undefined> {
    this.#progress(`${this.#begun}/${this.#cases} ${place}${turn}`)
    try {
      return await run()
    } catch (error) {
      const notes = error instanceof SkippedError ? this.result.skipped : this.result.failed
      notes.push(`${place}: ${errorText(error)}`)
      return undefined
    }
  }
}

interface Stage {
  readonly members: number
  readonly keys: number
  readonly cases: readonly Case[]
}

function stages(cases: readonly Case[]): readonly Stage[] {
  const found = new Map<string, { members: number; keys: number; cases: Case[] }>()
  for (const on of cases) {
    const { keys, members } = on
    const name = `${members}/${keys}`
    const stage = found.get(name)
    if (stage === undefined) found.set(name, { members, keys, cases: [on] })
    else stage.cases.push(on)
  }
  return [...found.values()]
}
