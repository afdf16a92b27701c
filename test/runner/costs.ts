// The recorded time and CPU of each job. The file is committed, so that a fresh clone schedules
// well, and so that every clone cuts the same slices.
import { readFileSync, writeFileSync } from 'node:fs'
import type { Cost, Job, Result } from './job.ts'

const FILE = 'test/runner/costs.tsv'
const HEADER = 'name\tseconds\tcpuSeconds'
/** A job that was never recorded is taken for one that needs a whole core for a while. */
const UNKNOWN: Cost = { seconds: 30, cpuSeconds: 30 }

export type CostedJob = Job & Cost

export function withCosts(jobs: readonly Job[]): CostedJob[] {
  const costs = readCosts()
  return jobs.map((job) => ({ ...job, ...(costs.get(job.name) ?? UNKNOWN) }))
}

/** Replaces the costs of the jobs that passed, and drops those of jobs that no longer exist. */
export function recordCosts(names: readonly string[], results: readonly Result[]): void {
  const costs = readCosts()
  for (const result of results) if (result.failed === 0) costs.set(result.name, result)
  const rows = names.toSorted().flatMap((name) => {
    const cost = costs.get(name)
    return cost ? `${name}\t${cost.seconds.toFixed(1)}\t${cost.cpuSeconds.toFixed(1)}` : []
  })
  writeFileSync(FILE, `${[HEADER, ...rows].join('\n')}\n`)
}

function readCosts(): Map<string, Cost> {
  const [, ...rows] = readFileSync(FILE, 'utf8').trim().split('\n')
  return new Map(
    rows.map((row) => {
      const [name = '', seconds, cpuSeconds] = row.split('\t')
      return [name, { seconds: Number(seconds), cpuSeconds: Number(cpuSeconds) }]
    }),
  )
}
