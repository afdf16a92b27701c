import { print, printJson, showProgress } from '../show-run.ts'
import { runFailoverSeed, type FailoverResult } from './run.ts'

/** Runs seeds of `keelson sim --failover`. Resolves with whether all passed. */
export async function runFailovers(
  from: number,
  seeds: number,
  { isTraced, isJson }: Readonly<Record<'isTraced' | 'isJson', boolean>>,
): Promise<boolean> {
  const failures: Omit<FailoverResult, 'trace'>[] = []
  for (let done = 0; done < seeds; done++) {
    showProgress(`${done} of ${seeds} seeds`)
    const { seed, problem, trace } = await runFailoverSeed((from + done) >>> 0)
    if (isTraced && !isJson) for (const line of trace) print(line)
    if (problem === undefined) continue
    failures.push({ seed, problem })
    if (!isJson) print(`${problem}\nreplay: keelson sim --failover --seed ${seed} --trace`)
  }
  showProgress('')
  if (isJson) printJson({ from, seeds, failures })
  else print(`${seeds} seeds from ${from}, ${failures.length} failed`)
  return failures.length === 0
}
