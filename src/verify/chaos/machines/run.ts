import { copyFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { errorText } from '../../../base/index.ts'
import { ChaosArtifacts } from '../report/chaos-artifacts.ts'
import { TIMELINE_FILE } from '../report/timeline-evidence.ts'
import { verdictOf } from '../result.ts'
import { machinePage } from './page.ts'
import { countsOf, missingEvidence, type MachineChaosResult } from './result.ts'
import { SERVICE_LOG } from './service-manager.ts'
import { ChaosMachineCluster, type ChaosMachineClusterSpec } from './chaos-machine-cluster.ts'
import { MachineChaosTrial, type MachineChaosTrialOptions } from './machine-chaos-trial.ts'

/** Options of {@link runMachineChaos}. */
export interface MachineChaosOptions extends ChaosMachineClusterSpec, MachineChaosTrialOptions {
  /** Gets the folder `machines-<seed>`. */
  readonly dir: string
  /** Keeps the evidence even if the run passes. */
  readonly keep: boolean
}

/** Runs a cluster of machines under load and faults, and judges it. Rejects if it cannot start. */
export async function runMachineChaos(options: MachineChaosOptions): Promise<MachineChaosResult> {
  const artifacts = new ChaosArtifacts(join(options.dir, `machines-${options.seed}`))
  const site = await ChaosMachineCluster.open()
  let keepsEvidence = true
  try {
    await site.install(options).catch((cause: unknown) => {
      const text = `cannot set the machines up: ${errorText(cause)}; logs in ${artifacts.dir}`
      throw new Error(text, { cause })
    })
    const result = await judge(site, options, artifacts)
    keepsEvidence = result.artifacts !== undefined
    return result
  } finally {
    for (const { name, machine } of site.hosts) {
      const log = join(machine.dir, 'log', basename(SERVICE_LOG))
      await copyFile(log, join(artifacts.dir, `${name}.log`)).catch(() => undefined)
    }
    await site.close()
    await artifacts.close(keepsEvidence)
  }
}

async function judge(
  site: ChaosMachineCluster,
  options: MachineChaosOptions,
  artifacts: ChaosArtifacts,
): Promise<MachineChaosResult> {
  const { seed, machines, kinds } = options
  const trial = new MachineChaosTrial(site, options)
  const evidence = await trial.run((change) => artifacts.append(JSON.stringify(change)))
  const counts = countsOf(evidence)
  const findings = {
    problems: evidence.problems.map(({ text }) => text),
    inconclusive: missingEvidence(counts, kinds.length > 0 && evidence.hits.length === 0),
  }
  const byKind = [...Map.groupBy(evidence.hits, ({ kind }) => kind)]
  const result: MachineChaosResult = {
    seed,
    seconds: trial.seconds,
    machines,
    ...findings,
    ...counts,
    faults: Object.fromEntries(byKind.map(([kind, hits]) => [kind, hits.length])),
    volumes: options.hasVolumes ? trial.epochs : undefined,
    health: trial.health,
    actions: trial.actions,
    recoveryMs: trial.recoveryMs,
    timeline: join(artifacts.dir, TIMELINE_FILE),
    artifacts: options.keep || verdictOf(findings) !== 'passed' ? artifacts.dir : undefined,
  }
  await artifacts.write('faults.jsonl', evidence.hits)
  await artifacts.write(
    'failed-calls.jsonl',
    evidence.calls.filter(({ failure }) => failure),
  )
  await artifacts.write('journal.jsonl', evidence.journal)
  await artifacts.write('problems.jsonl', evidence.problems)
  await artifacts.writeText(TIMELINE_FILE, machinePage(result, evidence))
  return result
}
