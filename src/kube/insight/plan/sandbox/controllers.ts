import { Job } from '../../../api/generated/batch.ts'
import type { KubeObject } from '../../../api/objects/resource.ts'
import type { InformerCacheReader } from '../../../client/cache/view.ts'
import { jobs } from '../../../controllers/batch/job.ts'
import { PersistentVolumeClaim } from '../../../api/generated/core.ts'
import { PROVISIONER } from '../../../api/objects/volumes.ts'
import { groupResource } from '../../../client/discovery.ts'
import type { Controller } from '../../../client/runner/controller.ts'
import { crdEstablishing } from '../../../controllers/apiserver/crd-establishing.ts'
import { crdFinalizer } from '../../../controllers/apiserver/crd-finalizer.ts'
import { garbageCollector } from '../../../controllers/cluster/garbage-collector.ts'
import { CONTROLLERS } from '../../../controllers/index.ts'
import { nodeLifecycle } from '../../../controllers/nodes/lifecycle.ts'
import { objectsIn, type PlanClusterObjectsCopy } from '../copy.ts'
import { migratedProvisioners } from './managed.ts'
import { drainer, nodeAgents, provisioners, type PlanSandboxScenario } from './stand-ins.ts'
import { volumeMoves } from './volume-moves.ts'

/** The others act on the date, on metrics or on keys, or write what no plan reports. */
const RELEVANT = new Set(
  [
    'daemonset',
    'deployment',
    'disruption',
    'ephemeral-volume',
    'garbage-collector',
    'job',
    'namespace',
    'node-lifecycle',
    'persistentvolume-binder',
    'persistentvolume-protection',
    'persistentvolumeclaim-protection',
    'pod-garbage-collector',
    'replicaset',
    'replicationcontroller',
    'resourceclaim',
    'resourcequota',
    'serviceaccount',
    'statefulset',
    'taint-eviction',
  ].map((name) => `${name}-controller`),
)

/** No pod finishes here, so every deadline would pass while the sandbox waits to be sure. */
const JOBS_WITHOUT_DEADLINES: Controller = {
  ...jobs,
  plan: (key, context) => {
    const get: InformerCacheReader['get'] = (resource, at) => {
      const object = context.get(resource, at)
      if (object?.kind !== Job.kind) return object
      return {
        ...object,
        spec: { ...(object as KubeObject as Job).spec, activeDeadlineSeconds: undefined },
      }
    }
    return jobs.plan(key, { ...context, get })
  },
}

/** The controllers of a sandbox. One that reads what the copy lacks would go wrong. */
export function controllersFor(
  copy: PlanClusterObjectsCopy,
  scene: PlanSandboxScenario,
): readonly Controller[] {
  const real = CONTROLLERS.filter(({ name }) => RELEVANT.has(name))
    .filter(({ watches }) => !watches.some((one) => copy.unread.has(groupResource(one.resource))))
    .map((one) => (one === nodeLifecycle ? hearingAllBut(scene.lost) : one))
    .map((one) => (one === jobs ? JOBS_WITHOUT_DEADLINES : one))
    .map((one) => (one === garbageCollector ? sparingStrangers(copy) : one))
  const waited = objectsIn(copy.parts, PersistentVolumeClaim)
    .filter(({ metadata }) => PROVISIONER in (metadata.annotations ?? {}))
    .map(({ metadata }) => metadata.uid)
  const standIns = [
    nodeAgents(scene),
    provisioners(new Set(waited), migratedProvisioners(copy)),
    drainer(scene),
    volumeMoves(scene),
  ]
  return [...real, crdEstablishing, crdFinalizer, ...standIns]
}

/** Without its memory the controller has just heard from a node, which saves writing Leases. */
function hearingAllBut(lost: ReadonlySet<string>): Controller {
  return {
    ...nodeLifecycle,
    plan: (name, context) =>
      nodeLifecycle.plan(name, lost.has(name) ? context : { ...context, memory: undefined }),
  }
}

/** An owner that is not in the copy may well exist. */
function sparingStrangers({ parts }: PlanClusterObjectsCopy): Controller {
  const all = parts.flatMap(({ objects }) => objects.map(({ metadata }) => metadata))
  const copied = new Set(all.map(({ uid }) => uid))
  const strangers = all.filter((one) => one.ownerReferences?.some(({ uid }) => !copied.has(uid)))
  const spared = new Set(strangers.map(({ uid }) => uid))
  return {
    ...garbageCollector,
    plan: (uid, context) => (spared.has(uid) ? {} : garbageCollector.plan(uid, context)),
  }
}
