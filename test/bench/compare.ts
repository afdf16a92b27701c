import { errorText } from '../../src/base/index.ts'
import {
  nameOf,
  SkippedError,
  title,
  type BenchTimes,
  type Case,
  type Setup,
  type Subject,
  type Titled,
} from './case.ts'
import type { Contender } from '../harness/store/contender.ts'
import { mean, median, middle, type Figures } from './figures.ts'
import { startWarm } from './filled-cluster.ts'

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
 * Runs all cases. Cases with the same setup share one cluster per contender. The
 * clusters are measured alternately, so that noise on the machine affects all alike. Cases
 * that need a rate take it from the `reference`.
 */
export async function compare(
  contenders: readonly Contender[],
  cases: readonly Case[],
  times: BenchTimes,
  progress: Progress,
  reference = contenders.at(-1),
): Promise<BenchResult> {
  const bench = new Bench(contenders, times, progress, cases.length)
  for (const stage of stages(cases)) await bench.runStage(stage, reference)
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

  async runStage({ setup, cases }: Stage, chosen: Contender | undefined): Promise<void> {
    const { keys, members, start = startWarm } = setup
    const subjects: Subject[] = []
    try {
      for (const contender of this.#contenders) {
        this.#progress(
          `starting and warming ${nameOf(contender)}: a cluster of ${members}, ${keys} keys`,
        )
        subjects.push({ contender, cluster: await start(contender, setup, this.#times), keys })
      }
      const reference = subjects.find(({ contender }) => contender === chosen)
      if (reference === undefined) throw new Error('the reference is not one of the contenders')
      for (const on of cases) await this.#runCase(on, subjects, reference)
    } catch (error) {
      for (const on of cases) this.#note(title(on), error)
    } finally {
      for (const { cluster } of subjects) await cluster.stop()
    }
  }

  async #runCase(on: Case, subjects: readonly Subject[], reference: Subject): Promise<void> {
    this.#begun += 1
    const measure = await this.#attempt(title(on), '', () => on.prepare(reference, this.#times))
    if (measure === undefined) return
    const { rounds: usual, areTurns = false } = this.#times
    const count = usual === 1 ? 1 : (on.rounds ?? usual)
    const rounds = new Map<Subject, Figures[]>(subjects.map((subject) => [subject, []]))
    for (let round = 1; round <= count; round++) {
      // Rounds alternate in order, so that a host that is getting slower or faster favours no side.
      // Turns are too short for that to matter. In one order, all sides idle equally long.
      const isReversed = !areTurns && round % 2 === 0
      for (const [subject, figures] of isReversed ? [...rounds].toReversed() : [...rounds]) {
        const place = `${title(on)}: ${nameOf(subject.contender)}`
        const turn = `, ${areTurns ? 'turn' : 'round'} ${round} of ${count}`
        const found = await this.#attempt(place, turn, () => measure(subject, this.#times))
        if (found === undefined) rounds.delete(subject)
        else figures.push(found)
      }
    }
    const figures = subjects.map((subject) => rounds.get(subject))
    const centre = areTurns ? mean : median
    this.result.comparisons.push({
      on,
      figures: figures.map((each) => each && middle(each, centre)),
    })
  }

  /** Records a failure and returns undefined, so that the other cases still run. */
  async #attempt<T>(place: string, turn: string, run: () => Promise<T>): Promise<T | undefined> {
    this.#progress(`${this.#begun}/${this.#cases} ${place}${turn}`)
    try {
      return await run()
    } catch (error) {
      this.#note(place, error)
      return undefined
    }
  }

  #note(place: string, error: unknown): void {
    const notes = error instanceof SkippedError ? this.result.skipped : this.result.failed
    notes.push(`${place}: ${errorText(error)}`)
  }
}

interface Stage {
  readonly setup: Setup
  readonly cases: Case[]
}

function stages(cases: readonly Case[]): readonly Stage[] {
  const parts = ['members', 'keys', 'hasTls', 'start'] as const
  const found: Stage[] = []
  for (const on of cases) {
    const stage = found.find(({ setup }) => parts.every((part) => setup[part] === on[part]))
    if (stage === undefined) found.push({ setup: on, cases: [on] })
    else stage.cases.push(on)
  }
  return found
}
