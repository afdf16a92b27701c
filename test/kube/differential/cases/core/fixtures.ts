import type { Cases, Edits, stepsFor } from '../../steps.ts'
import { lifeCycle } from '../workloads/templates.ts'

const UNSELECTED = ['is listed', 'is created in a dry run', 'is deleted with its collection']

/** `lifeCycle` for a kind without namespaces, whose lists would show the objects of other cases. */
export function clusterLifeCycle(steps: ReturnType<typeof stepsFor>, change: Edits): Cases {
  const { create, get, list, table, removeAll } = steps
  const common = Object.entries(lifeCycle(steps, change))
  const own = '?fieldSelector=metadata.name%3D$id'
  return {
    ...Object.fromEntries(common.filter(([title]) => !UNSELECTED.includes(title))),
    'is listed': [create(), list(own), table(own)],
    'is created in a dry run': [create({}, '?dryRun=All'), get()],
    'is deleted with its collection': [create(), removeAll(own)],
  }
}
