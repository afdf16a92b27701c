import { between, chance, pick } from '../draw.ts'
import { strike, type MemberSimFaultKind, type UndoFault } from '../members/fault-kinds.ts'
import type { SimWorld } from '../sim-world.ts'
import type { SimKubeCluster } from './kube-cluster.ts'
import type { SimKubeProcess } from './sim-kube-process.ts'
import type { SimApiLink } from './sim-api-link.ts'

/** The context in which a fault is injected. */
export interface KubeSimFaultContext {
  readonly world: SimWorld
  readonly cluster: SimKubeCluster
  /** A control plane, most often the one that runs the controllers or the scheduler. */
  readonly plane: SimKubeProcess
  readonly node: SimKubeProcess
  /** Ends a fault after a random time within these bounds, or when the cluster is healed. */
  readonly lasts: (minMs: number, maxMs: number, undo: UndoFault | undefined) => void
}

/** The faults that a run can draw. */
export const CLUSTER_FAULTS = [
  'crashBetweenWrites',
  'crashControlPlane',
  'pauseControlPlane',
  'falseReport',
  'cutControllers',
  'cutFromStore',
  'lagWatch',
  'breakWatch',
  'expireWatch',
  'loseResponses',
  'refuseWrites',
  'slowRequests',
  'crashNode',
  'cutNode',
  'skewNodeClock',
  'skewPlaneClock',
  'crashStoreLeader',
  'isolateStoreLeader',
] as const

/** One of {@link CLUSTER_FAULTS}. */
export type KubeSimFaultKind = (typeof CLUSTER_FAULTS)[number]

/** The resources whose watches suffer. Pods matter most. */
const WATCHED = [
  'pods',
  'pods',
  'pods',
  'pods',
  'replicasets',
  'replicasets',
  'deployments',
  'statefulsets',
  'daemonsets',
  'controllerrevisions',
  'jobs',
  'cronjobs',
  'poddisruptionbudgets',
  'nodes',
  'leases',
  'services',
  'endpointslices',
  'configmaps',
]

/** Injects each kind of fault. One that does not apply now never calls `lasts`. */
export const STRIKES: Readonly<Record<KubeSimFaultKind, (scene: KubeSimFaultContext) => void>> = {
  crashBetweenWrites: (scene) => {
    const { world, plane } = scene
    let writes = between(world.random, 1, 8)
    const disarm = plane.link?.afterWrite.change(() => {
      if (--writes === 0) crashPlane(scene)
    })
    scene.lasts(10_000, 20_000, disarm)
  },
  crashControlPlane: (scene) => crashPlane(scene),
  /** Between two writes, so that the leader goes on with a plan that may be a minute old. */
  pauseControlPlane: (scene) => {
    const { world, cluster, plane, lasts } = scene
    // Without a fence, a paused leader can break the rules, as in Kubernetes.
    if (!cluster.isFenced) return
    let writes = between(world.random, 1, 4)
    const disarm = plane.link?.afterWrite.change(() => {
      if (--writes !== 0) return
      lasts(1000, pick(world.random, [5000, 20_000, 60_000]), plane.pause())
      cluster.leave(plane)
      if (chance(world.random, 0.7)) cluster.reportGone(plane)
    })
    lasts(10_000, 20_000, disarm)
  },
  /** Another control plane takes over, while the leader runs on until its next renewal. */
  falseReport: ({ cluster, plane, lasts }) => {
    if (!cluster.isFenced) return
    // The standbys have not seen the leader's last pods by then.
    for (const other of cluster.controlPlanes.filter((one) => one !== plane)) {
      lasts(6000, 8000, other.link?.lagOf('pods').change(5000))
    }
    lasts(0, 5000, () => cluster.reportGone(plane))
  },
  /** The controllers lose their Lease if this lasts, and keep their caches. */
  cutControllers: ({ plane, lasts }) => lasts(1000, 25_000, cutOff(plane)),
  /** The API server goes on serving a watch cache that no longer advances. */
  cutFromStore: ({ world, cluster, plane, lasts }) => {
    const { names } = cluster.store
    for (const member of names) world.cut(member, plane.name)
    lasts(500, 6000, () => names.forEach((member) => world.mend(member, plane.name)))
  },
  lagWatch: (scene) => {
    const { link, plural } = drawWatch(scene)
    const lagMs = between(scene.world.random, 1000, 8000)
    scene.lasts(3000, 15_000, link?.lagOf(plural).change(lagMs))
  },
  breakWatch: (scene) => {
    const { link, plural } = drawWatch(scene)
    scene.lasts(0, 3000, link && (() => link.breakWatches(plural)))
  },
  /** Holds events back and then drops them, so that the states in between are never seen. */
  expireWatch: (scene) => {
    const { link, plural } = drawWatch(scene)
    if (link === undefined) return
    const release = link.lagOf(plural).change(10_000)
    scene.lasts(2000, 9000, () => {
      release()
      link.expireWatches(plural)
    })
  },
  loseResponses: ({ world: { random }, plane, node, lasts }) => {
    const { link } = chance(random, 0.75) ? plane : node
    lasts(2000, 10_000, link?.lossRate.change(pick(random, [0.1, 0.3, 0.6])))
  },
  refuseWrites: ({ plane, lasts }) => lasts(3000, 15_000, plane.link?.refusalRate.change(0.4)),
  /** Requests overtake each other, and the state changes between two writes of a plan. */
  slowRequests: ({ plane, lasts }) => lasts(3000, 15_000, plane.link?.latencyMs.change(800)),
  crashNode: ({ node, lasts }) => lasts(100, 10_000, node.crash()),
  cutNode: ({ node, lasts }) => lasts(2000, 80_000, cutOff(node)),
  skewNodeClock: (scene) => skewClock(scene, scene.node),
  skewPlaneClock: (scene) => {
    // A process that starts with a clock over a minute ahead takes a Lease that is in use.
    if (scene.cluster.isFenced) skewClock(scene, scene.plane)
  },
  crashStoreLeader: (scene) => strikeStoreLeader('crash', scene),
  isolateStoreLeader: (scene) => strikeStoreLeader('isolate', scene),
}

/** Cuts a process off from the API servers. Undefined if it is down. */
export function cutOff({ link }: SimKubeProcess): UndoFault | undefined {
  link?.reset()
  return link?.isCut.change(true)
}

/** After a quick restart the process resumes its Leases; otherwise another one takes them. */
function crashPlane({ world, cluster, plane, lasts }: KubeSimFaultContext): void {
  const downMs = chance(world.random, 0.75) ? 1000 : 20_000
  lasts(downMs / 2, downMs, plane.crash())
  if (chance(world.random, 0.5)) cluster.reportGone(plane)
}

function skewClock(
  { world, cluster, node, lasts }: KubeSimFaultContext,
  process: SimKubeProcess,
): void {
  const offsetMs = pick(world.random, [-90_000, -5000, 5000, 90_000])
  const undo = process.skewClock(offsetMs)
  const noteEnd = process === node ? undefined : cluster.onPlaneSkew(offsetMs)
  lasts(5000, 60_000, () => {
    undo()
    noteEnd?.(world.clock.wallTime())
  })
}

function drawWatch({ world: { random }, plane, node }: KubeSimFaultContext): {
  readonly link: SimApiLink | undefined
  readonly plural: string
} {
  if (chance(random, 0.15)) return { link: node.link, plural: 'pods' }
  return { link: plane.link, plural: pick(random, WATCHED) }
}

function strikeStoreLeader(
  kind: MemberSimFaultKind,
  { world, cluster, lasts }: KubeSimFaultContext,
): void {
  const { store } = cluster
  const victim = store.leader()
  const others = store.names.filter((name) => name !== victim)
  if (victim === undefined || (kind === 'isolate' && others.length === 0)) return
  lasts(500, 5000, strike(kind, { world, cluster: store, victim, others, lastsMs: 0 }))
}
