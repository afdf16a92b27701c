import { sleep } from '../../../base/index.ts'
import { Deployment, StatefulSet } from '../../api/generated/apps.ts'
import { HorizontalPodAutoscaler } from '../../api/generated/autoscaling.ts'
import { keyOf, type Resource } from '../../api/objects/resource.ts'
import { groupResource } from '../../client/discovery.ts'
import { hasStatus, type KubeClient } from '../../client/kube-client.ts'
import { rankOf } from '../../client/manifests/apply.ts'
import type { UserNamedObject } from '../../client/target.ts'
import { apply, type DryRunManifest } from './apply.ts'
import { runHooks } from './hooks.ts'
import { refText, type PlanProposedChange, type PlanObjectRef } from './model/index.ts'
import { changeNodes } from './nodes.ts'
import { refOf } from './report/course.ts'
import type { ImmediatePlanResults } from './report/report.ts'
import { about } from './report/unknowns.ts'
import type { PlanSandbox } from './sandbox/sandbox.ts'
import { placedRef, type PlannedHelmOrKubectlWrites } from './tools/index.ts'

const AUTOSCALER_PERIOD_MS = 15_000
const SCALABLE: readonly Resource<Deployment | StatefulSet>[] = [Deployment, StatefulSet]

/** Makes all writes of a change in the sandbox, also those after one at which the tool fails. */
export async function makeChange(
  sandbox: PlanSandbox,
  change: PlanProposedChange,
  script: PlannedHelmOrKubectlWrites,
  judged: readonly DryRunManifest[],
): Promise<ImmediatePlanResults> {
  const { client } = sandbox
  const parts: ImmediatePlanResults[] = [{ ...script, steps: [] }]
  const applyRank = async (rank: number): Promise<void> => {
    for (const one of judged) {
      if (!one.hook && rankOf(one.manifest) === rank) parts.push(await apply(client, one))
    }
  }
  await applyRank(0)
  parts.push(...(await runHooks(sandbox, judged, 'pre')))
  await applyRank(1)
  await applyRank(2)
  const doomed = [...(script.dropped ?? []), ...(change.remove ?? [])]
  const distinct = new Map(
    doomed.map((one) => [`${groupResource(one.resource)} ${keyOf(one)}`, one]),
  )
  for (const target of distinct.values()) parts.push(await remove(client, target))
  parts.push(...(await runHooks(sandbox, judged, 'post')))
  // After the manifests, so that a budget of the same change holds for a drain.
  const steps = [...parts.flatMap((part) => part.steps), ...(await changeNodes(sandbox, change))]
  await autoscale(sandbox, new Set(steps.map(refText)))
  const blocks = parts.flatMap((part) => part.blocks)
  const refused = new Set(blocks.filter(({ by }) => by === 'server').map(refText))
  const doubts = about(
    judged
      .filter(({ doubt }) => doubt !== undefined)
      .map(placedRef)
      .map(refText)
      .filter((name) => !refused.has(name)),
    (list) => `The cluster could not dry-run these, so its webhooks have not seen them: ${list}.`,
  )
  return {
    steps,
    blocks,
    unknowns: [...parts.flatMap(({ unknowns }) => unknowns), ...doubts],
  }
}

/** Whatever the load, an autoscaler brings its target within its bounds. */
async function autoscale(
  { client, clock }: PlanSandbox,
  touched: ReadonlySet<string>,
): Promise<void> {
  await sleep(clock, AUTOSCALER_PERIOD_MS)
  for (const scaler of (await client.list(HorizontalPodAutoscaler)).items) {
    const { scaleTargetRef, minReplicas, maxReplicas } = scaler.spec
    const target = { ...scaleTargetRef, namespace: scaler.metadata.namespace }
    const resource = SCALABLE.find(({ kind }) => kind === target.kind)
    if (!resource || ![target, refOf(scaler)].some((one) => touched.has(refText(one)))) continue
    const now = (await client.get(resource, target))?.spec.replicas ?? 0
    const replicas = Math.min(Math.max(now, minReplicas), maxReplicas)
    if (now > 0 && replicas !== now) await client.patch(resource, target, { spec: { replicas } })
  }
}

async function remove(client: KubeClient, target: UserNamedObject): Promise<ImmediatePlanResults> {
  const { resource, namespace, name } = target
  const ref: PlanObjectRef = { kind: resource.kind, namespace, name }
  const unknowns = await client.delete(resource, target, { propagationPolicy: 'Background' }).then(
    () => [],
    (error: unknown) => {
      if (!hasStatus(error, 404)) throw error
      return [
        `The plan's copy of the cluster lacks ${refText(ref)}, ` +
          'so the effects of deleting it are not shown.',
      ]
    },
  )
  return { steps: [{ action: 'delete', ...ref }], blocks: [], unknowns }
}
