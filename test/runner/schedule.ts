// Decides which job starts next, from the recorded costs alone.
import type { Cost, Job } from './job.ts'

export type Scheduled = Pick<Job, 'name' | 'sharing'> & Cost

/** Even a job that mostly waits has bursts, such as the start of its cluster. */
const LOAD_MIN = 0.4

export interface Capacity {
  readonly cores: number
  readonly jobsMax: number
}

/** The part of a core that is kept for a job. One that could use more still works with one core. */
export function loadOf({ seconds, cpuSeconds }: Cost): number {
  return Math.min(1, Math.max(LOAD_MIN, cpuSeconds / Math.max(seconds, 0.1)))
}

/** The longest job that fits beside the running ones, so that no long one is left for the end. */
export function nextJob<Each extends Scheduled>(
  waiting: readonly Each[],
  running: readonly Scheduled[],
  { cores, jobsMax }: Capacity,
): Each | undefined {
  if (running.length >= jobsMax || running.some(is('alone'))) return undefined
  const foreground = running.filter(({ sharing }) => sharing !== 'background')
  const freeCores = cores - foreground.reduce((sum, job) => sum + loadOf(job), 0)
  const fits = (job: Scheduled): boolean => {
    switch (job.sharing) {
      case 'alone':
        return running.length === 0 && waiting.every(is('alone'))
      case 'background':
        return running.filter(is('background')).length < (foreground.length > 0 ? 1 : cores)
      case 'ports':
        return loadOf(job) <= freeCores && !running.some(is('ports'))
      case 'shared':
        return loadOf(job) <= freeCores
    }
  }
  const fitting = waiting.filter(fits).toSorted((a, b) => b.seconds - a.seconds)
  return fitting.find(({ sharing }) => sharing !== 'background') ?? fitting[0]
}

function is(sharing: Job['sharing']): (job: Scheduled) => boolean {
  return (job) => job.sharing === sharing
}
