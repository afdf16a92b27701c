import type { Cases, Edits, Step, stepsFor } from '../../steps.ts'
import { lifeCycle } from '../workloads/templates.ts'

type Steps = ReturnType<typeof stepsFor>

/** `lifeCycle` for a kind without namespaces, whose lists hold more than the case's objects. */
export function clusterLifeCycle(steps: Steps, change: Edits): Cases {
  const { create, get, list, table, removeAll } = steps
  const own = { 'metadata.labels.case': '$id' }
  const selector = '?labelSelector=case%3D$id'
  return {
    ...lifeCycle(steps, change),
    'is created in a dry run': [create({}, '?dryRun=All'), get()],
    'is listed': [create(own), list(selector), table(selector)],
    'is deleted with its collection': [create(own), removeAll(selector)],
  }
}

/** The same cases with `after(step)` in the place of each step. */
export function withEachStep(cases: Cases, after: (step: Step) => readonly Step[]): Cases {
  const entries = Object.entries(cases)
  return Object.fromEntries(entries.map(([title, steps]) => [title, [steps].flat().flatMap(after)]))
}
