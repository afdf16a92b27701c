// Runs Helm's hooks in the sandbox.
import { sleep } from '../../../base/index.ts'
import { Pod } from '../../api/generated/core.ts'
import { controllerOf } from '../../api/objects/owners.ts'
import { isReady } from '../../api/objects/pods.ts'
import { compareText } from '../../api/objects/resource.ts'
import { apply, type DryRunManifest } from './apply.ts'
import type { ImmediatePlanResults } from './report/report.ts'
import type { PlanSandbox } from './sandbox/sandbox.ts'
import { placedRef, toolBlock, type HelmHookSettings } from './tools/index.ts'

/** Together about Helm's timeout of five minutes. */
const PAUSES_MS = [0, 2000, 5000, 30_000, 260_000]

/** Runs the hooks of a phase one by one. A Job or a pod is taken to succeed once it has started. */
export async function runHooks(
  sandbox: PlanSandbox,
  all: readonly DryRunManifest[],
  phase: HelmHookSettings['phase'],
): Promise<readonly ImmediatePlanResults[]> {
  const weightOf = ({ hook }: DryRunManifest): number => hook?.weight ?? 0
  const hooks = all
    .filter(({ hook }) => hook?.phase === phase)
    .toSorted((a, b) => weightOf(a) - weightOf(b) || compareText(a.at.name, b.at.name))
  const parts: ImmediatePlanResults[] = []
  for (const one of hooks) parts.push(await runHook(sandbox, one))
  if (parts.some(({ blocks }) => blocks.length > 0)) return parts
  for (const one of hooks) {
    if (one.hook?.deletePolicies.includes('hook-succeeded')) await discard(sandbox, one)
  }
  return parts
}

async function runHook(
  sandbox: PlanSandbox,
  judged: DryRunManifest,
): Promise<ImmediatePlanResults> {
  const { client } = sandbox
  const { resource, at, hook } = judged
  const steps = [{ action: 'hook' as const, ...placedRef(judged) }]
  const failed = (message: string): ImmediatePlanResults => ({
    steps,
    blocks: [toolBlock(judged, message)],
    unknowns: [],
  })
  if (hook?.deletePolicies.includes('before-hook-creation')) await discard(sandbox, judged)
  if (resource && (await client.get(resource, at))) {
    return failed('Helm cannot create this hook, because the former one still exists')
  }
  const made = { ...(await apply(client, judged)), steps }
  const runner = resource && /^(Job|Pod)$/.test(resource.kind) && (await client.get(resource, at))
  if (!runner) return made
  const pods = async (): Promise<readonly Pod[]> => {
    const { items } = await client.list(Pod, { namespace: at.namespace })
    return items.filter((pod) => (controllerOf(pod) ?? pod.metadata).uid === runner.metadata.uid)
  }
  if (!(await eventually(sandbox, async () => (await pods()).some(isReady)))) {
    const [pod] = await pods()
    const cause = pod?.status.conditions?.find(({ message }) => message)?.message
    return failed(
      `Helm would wait for this hook, which never finishes: ${cause ?? 'no pod is created for it'}`,
    )
  }
  // A pod that has finished takes no room.
  await discard(sandbox, judged)
  await eventually(sandbox, async () => (await pods()).length === 0)
  return made
}

/** Helm never deletes a hook that is a CRD. */
async function discard(sandbox: PlanSandbox, { resource, at }: DryRunManifest): Promise<void> {
  if (resource === undefined || resource.kind === 'CustomResourceDefinition') return
  const isGone = async (): Promise<boolean> => !(await sandbox.client.get(resource, at))
  if (await isGone()) return
  await sandbox.client.delete(resource, at, { propagationPolicy: 'Background' })
  await eventually(sandbox, isGone)
}

async function eventually({ clock }: PlanSandbox, holds: () => Promise<boolean>): Promise<boolean> {
  for (const pause of PAUSES_MS) {
    await sleep(clock, pause)
    if (await holds()) return true
  }
  return false
}
