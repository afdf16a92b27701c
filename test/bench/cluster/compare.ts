import { errorText } from '../../../src/base/index.ts'
import { nameOf, type Titled } from '../case.ts'
import type { BenchResult, Progress } from '../compare.ts'
import { keelson, type Contender } from '../../harness/store/contender.ts'
import { middle, type Figures } from '../figures.ts'

/** A benchmark of whole clusters. */
export interface ClusterBench {
  /** What a reader of the figures must know. */
  readonly method: string
  readonly cases: readonly Titled[]
  /**
   * Measures Kubernetes on `etcd`, or else Keelson. The figures are in the order of `cases`. Only
   * the benchmarks that can be paired look at `own`, which is the Keelson to run.
   */
  readonly measure: (
    etcd: Contender | undefined,
    rounds: number,
    progress: Progress,
    own: Contender,
  ) => Promise<readonly Figures[]>
}

/**
 * Measures Keelson, and then Kubernetes on `etcd` if that is given. They run one after the other,
 * because an idle Kubernetes takes a share of a small machine.
 */
export async function compareClusters(
  { cases, measure }: ClusterBench,
  etcd: Contender | undefined,
  rounds: number,
  progress: Progress,
  own: Contender = keelson(),
): Promise<BenchResult> {
  const measured: (readonly Figures[])[] = []
  const failed: string[] = []
  for (const store of etcd === undefined ? [undefined] : [undefined, etcd]) {
    const name = store === undefined ? 'keelson' : 'upstream'
    const figures = await measure(store, rounds, (text) => progress(`${name}: ${text}`), own).catch(
      (error: unknown) => {
        failed.push(`${name}: ${errorText(error)}`)
        return []
      },
    )
    measured.push(figures)
  }
  const comparisons = cases.map((on, at) => ({ on, figures: measured.map((side) => side[at]) }))
  return { comparisons, skipped: [], failed }
}

/** One round of a paired run. The command of the side named `kubernetes` is that of its etcd. */
export function clusterRound(
  { cases, measure }: ClusterBench,
  sides: readonly Contender[],
  progress: Progress,
): Promise<BenchResult> {
  return compareInTurn(sides, cases, 1, progress, async (side, tell) => {
    const figures = await measure(side.name === 'kubernetes' ? side : undefined, 1, tell, side)
    return new Map(cases.map((on, at) => [on, figures[at] ?? {}]))
  })
}

/** Measures each side once in each round, and takes the medians. */
export async function compareInTurn<On extends Titled>(
  sides: readonly Contender[],
  cases: readonly On[],
  rounds: number,
  progress: Progress,
  measure: (side: Contender, progress: Progress) => Promise<Map<On, Figures>>,
): Promise<BenchResult> {
  const measured = new Map(sides.map((side) => [side, [] as Map<On, Figures>[]]))
  const failed: string[] = []
  for (let round = 1; round <= rounds; round++) {
    for (const [side, found] of measured) {
      const place = `${nameOf(side)}, round ${round} of ${rounds}`
      try {
        found.push(await measure(side, (text) => progress(`${place}: ${text}`)))
      } catch (error) {
        failed.push(`${place}: ${errorText(error)}`)
      }
    }
  }
  const comparisons = cases.map((on) => ({
    on,
    figures: [...measured.values()].map((found) =>
      found.length === 0 ? undefined : middle(found.map((round) => round.get(on) ?? {})),
    ),
  }))
  return { comparisons, skipped: [], failed }
}
