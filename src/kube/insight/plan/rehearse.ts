// Runs a whole cluster's objects on Keelson's control plane, for the check before a takeover.
import { errorText } from '../../../base/index.ts'
import { CustomResourceDefinition } from '../../api/generated/apiextensions.ts'
import { Deployment, StatefulSet } from '../../api/generated/apps.ts'
import { Namespace, Pod } from '../../api/generated/core.ts'
import { builtInKinds, groupVersion } from '../../api/kinds.ts'
import { conditionOf } from '../../api/objects/conditions.ts'
import { isActive, isReady } from '../../api/objects/pods.ts'
import type { KubeObject, Resource } from '../../api/objects/resource.ts'
import { discoverKind } from '../../client/discovery.ts'
import type { KubeClient } from '../../client/kube-client.ts'
import { applyManifest, placeOf, rankOf } from '../../client/manifests/apply.ts'
import type { ParsedManifest } from '../../client/manifests/parse.ts'
import type { KubeTransport } from '../../client/transport.ts'
import type { WhyScanFinding } from '../why/index.ts'
import { askWhy } from './ask-why.ts'
import {
  copyCluster,
  isSkipped,
  type PlanClusterObjectsCopy,
  type PlanCopiedResourceObjects,
} from './copy.ts'
import { refText } from './model/index.ts'
import { realCluster } from './real-cluster.ts'
import { allOf, workloadOf } from './report/course.ts'
import { isOfTheCluster } from './report/findings.ts'
import { withoutWebhook } from './sandbox/load.ts'
import { startSandbox } from './sandbox/sandbox.ts'

/** The pods of one workload when the sandbox has settled. */
export interface PlanSandboxWorkloadState {
  readonly ready: number
  readonly pods: number
  /** Why the first of the others is not ready, if its status says so. */
  readonly problem: string | undefined
}

/** A manifest that was not stored. Without a cause, the sandbox lacks its kind. */
export interface PlanUnappliedManifest {
  readonly manifest: ParsedManifest
  readonly cause: string | undefined
}

/** How a cluster has settled. */
export interface PlanSandboxRunResult {
  /** By a name such as `deployment shop/web`. */
  readonly workloads: ReadonlyMap<string, PlanSandboxWorkloadState>
  /** What `keelson why` finds. */
  readonly findings: readonly WhyScanFinding[]
  readonly unapplied: readonly PlanUnappliedManifest[]
}

/** What happens to the objects. */
export interface PlanSandboxRunOptions {
  /** Each pod that is meant to keep running must start again on its node, as after a reboot. */
  readonly restartsPods?: boolean
  readonly apply?: readonly ParsedManifest[]
}

/** The objects of a running cluster, without the values of its Secrets. */
export async function readObjects(transport: KubeTransport): Promise<readonly KubeObject[]> {
  const { parts, unread, partial } = await copyCluster(realCluster(transport), [])
  const [hidden] = [...unread, ...partial]
  if (hidden !== undefined) {
    throw new Error(`the check needs the right to list ${hidden.replace(/\.$/, '')} everywhere`)
  }
  return parts.flatMap(({ objects }) => objects)
}

export async function rehearse(
  objects: readonly KubeObject[],
  { restartsPods = false, apply = [] }: PlanSandboxRunOptions = {},
): Promise<PlanSandboxRunResult> {
  const copy: PlanClusterObjectsCopy = {
    parts: partsOf(restartsPods ? objects.map(stopped) : objects),
    unread: new Set(),
    partial: new Set(),
    own: [],
    skipped: [],
    restartsPods,
  }
  const sandbox = await startSandbox(copy, 1)
  const { clock, client, recorder } = sandbox
  const unapplied = await clock.run(applyAll(client, apply))
  recorder.restart()
  await clock.runUntil(() => recorder.isOver())
  const workloads = new Map<string, PlanSandboxWorkloadState>()
  const moment = recorder.moment()
  for (const pod of allOf(moment, Pod).filter(isActive)) {
    const name = refText(workloadOf(pod, recorder.everything))
    const { ready = 0, pods = 0, problem } = workloads.get(name) ?? {}
    const state = { ready: ready + Number(isReady(pod)), pods: pods + 1 }
    workloads.set(name, { ...state, problem: problem ?? problemOf(pod) })
  }
  // Admission may have refused their pods.
  for (const one of [...allOf(moment, Deployment), ...allOf(moment, StatefulSet)]) {
    const name = refText(workloadOf(one, recorder.everything))
    const pods = one.spec.replicas ?? 1
    if (pods > 0 && !workloads.has(name))
      workloads.set(name, { ready: 0, pods, problem: undefined })
  }
  const findings = await askWhy(sandbox, copy, clock.wallTime())
  return { workloads, unapplied, findings: findings.filter((one) => isOfTheCluster(one, copy)) }
}

function problemOf({ status: { conditions } }: Pod): string | undefined {
  return ['PodScheduled', 'Ready']
    .map((type) => conditionOf(conditions, type))
    .find((one) => one?.status === 'False')?.message
}

function stopped(object: KubeObject): KubeObject {
  const pod = object as Pod
  if (object.kind !== Pod.kind || !isReady(pod) || pod.spec.restartPolicy !== 'Always')
    return object
  return { ...pod, status: { phase: 'Pending' } } as Pod
}

/** Objects of a kind that neither Keelson nor a CRD defines are left out. */
function partsOf(objects: readonly KubeObject[]): readonly PlanCopiedResourceObjects[] {
  const definitions = objects.filter(
    (one): one is CustomResourceDefinition => one.kind === CustomResourceDefinition.kind,
  )
  const resourceOf = ({ apiVersion, kind }: KubeObject): Resource | undefined => {
    const builtIn = builtInKinds().find((one) => one.apiVersion === apiVersion && one.kind === kind)
    const { spec } =
      definitions.find((one) => {
        return one.spec.group === groupVersion(apiVersion).group && one.spec.names.kind === kind
      }) ?? {}
    const { plural, isNamespaced } = builtIn ?? {
      plural: spec?.names.plural,
      isNamespaced: spec?.scope === 'Namespaced',
    }
    return plural === undefined ? undefined : { apiVersion, kind, plural, isNamespaced }
  }
  const parts = new Map<string, { resource: Resource | undefined; objects: KubeObject[] }>()
  for (const object of objects) {
    const type = `${object.apiVersion} ${object.kind}`
    const part = parts.get(type) ?? { resource: resourceOf(object), objects: [] }
    // They are a third of an object's size, and no controller reads them.
    const { managedFields: _, ...metadata } = object.metadata
    part.objects.push({ ...object, metadata })
    parts.set(type, part)
  }
  return [...parts.values()].flatMap(({ resource, objects: some }) => {
    return resource === undefined || isSkipped(resource) ? [] : { resource, objects: some }
  })
}

/** A namespace that the manifests lack is taken to exist, since tools often make it. */
async function applyAll(
  client: KubeClient,
  manifests: readonly ParsedManifest[],
): Promise<PlanUnappliedManifest[]> {
  const unapplied: PlanUnappliedManifest[] = []
  for (const manifest of manifests.toSorted((a, b) => rankOf(a) - rankOf(b))) {
    try {
      const resource = await discoverKind(client.api, manifest.apiVersion, manifest.kind)
      if (resource === undefined) {
        unapplied.push({ manifest, cause: undefined })
        continue
      }
      if (isSkipped(resource)) continue
      const { namespace: name } = placeOf(resource, manifest)
      if (name !== undefined && (await client.get(Namespace, { name })) === undefined) {
        await client.create(Namespace, { metadata: { name } })
      }
      const object = withoutWebhook(manifest.object)
      await applyManifest(client, resource, { ...manifest, object }, 'kubectl')
    } catch (error) {
      unapplied.push({ manifest, cause: errorText(error) })
    }
  }
  return unapplied
}
