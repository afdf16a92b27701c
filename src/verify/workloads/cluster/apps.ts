import { chance, pick, type Random } from '../../../base/index.ts'
import { DaemonSet, Deployment, StatefulSet } from '../../../kube/api/generated/apps.ts'
import { isDeleting, type Resource } from '../../../kube/api/objects/resource.ts'
import { podTemplate, versionOf } from './templates.ts'
import {
  deleteAnyhow,
  listOf,
  NAMESPACE,
  type KubeUserBehaviour,
  type KubeUserContext,
} from './user.ts'

type AppWorkload = Deployment | StatefulSet | DaemonSet

/** How users treat the workloads of one kind. */
interface AppWorkloadKind {
  readonly resource: Resource<AppWorkload>
  /** Names are used again, so that a new workload adopts what an earlier one orphaned. */
  readonly names: readonly string[]
  readonly share: number
  /** The start time of each version in turn. */
  readonly startSeconds: readonly number[]
  /** The fields of a new spec, besides the selector and the template. */
  readonly spec: (random: Random) => object
  /** A change of the spec other than the template. */
  readonly change?: (random: Random) => object
  /** The change that lets a rollout finish. */
  readonly resume?: object
}

/** A version that takes this long to start is broken: its rollout stalls. */
const NEVER_SECONDS = 86_400

/** Creates, scales, pauses, updates, rolls back and deletes Deployments. */
export const DEPLOYMENTS: KubeUserBehaviour = behaviourOf({
  resource: Deployment,
  names: ['web', 'shop'],
  share: 0.04,
  startSeconds: [0, 3, NEVER_SECONDS, 1],
  spec: (random) => ({
    replicas: 2 + random.below(4),
    minReadySeconds: pick(random, [0, 0, 2]),
    revisionHistoryLimit: pick(random, [1, 10]),
    strategy: pick(random, [
      { type: 'Recreate' },
      { rollingUpdate: { maxSurge: '25%', maxUnavailable: '25%' } },
      { rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } },
      { rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } },
      { rollingUpdate: { maxSurge: 2, maxUnavailable: '50%' } },
    ]),
  }),
  change: (random) =>
    chance(random, 0.15) ? { paused: true } : { paused: false, replicas: random.below(7) },
  resume: { paused: false },
})

/** The same for a StatefulSet. None of its versions is broken, which only a user could mend. */
export const STATEFUL_SETS: KubeUserBehaviour = behaviourOf({
  resource: StatefulSet,
  names: ['db'],
  share: 0.04,
  startSeconds: [1, 0, 3],
  spec: (random) => ({
    replicas: 2 + random.below(3),
    podManagementPolicy: pick(random, ['OrderedReady', 'OrderedReady', 'Parallel']),
  }),
  change: (random) =>
    chance(random, 0.25)
      ? { updateStrategy: { rollingUpdate: { partition: random.below(3) } } }
      : { replicas: random.below(6) },
})

/** The same for a DaemonSet. Its pods request nothing, so that they fit every node. */
export const DAEMON_SETS: KubeUserBehaviour = behaviourOf({
  resource: DaemonSet,
  names: ['agent'],
  share: 0,
  startSeconds: [0, 2, NEVER_SECONDS, 1],
  spec: (random) => ({
    updateStrategy: {
      rollingUpdate: pick(random, [
        { maxSurge: 0, maxUnavailable: 1 },
        { maxSurge: 0, maxUnavailable: 2 },
        { maxSurge: 1, maxUnavailable: 0 },
      ]),
    },
  }),
})

function behaviourOf(kind: AppWorkloadKind): KubeUserBehaviour {
  return { act: (user) => act(kind, user), finish: (user) => finish(kind, user) }
}

async function act(kind: AppWorkloadKind, user: KubeUserContext): Promise<void> {
  const { client, random } = user
  const { resource, change } = kind
  const name = pick(random, kind.names)
  const app = await client.get(resource, { namespace: NAMESPACE, name })
  if (app === undefined) {
    const template = templateOf(kind, name, random.below(2))
    const spec = { ...kind.spec(random), selector: { matchLabels: { app: name } }, template }
    await client.create(resource, { metadata: { namespace: NAMESPACE, name }, spec })
    return
  }
  if (isDeleting(app)) return
  if (chance(random, 0.12)) return deleteAnyhow(user, resource, app)
  if (change !== undefined && chance(random, 0.45)) {
    await client.patch(resource, app.metadata, { spec: change(random) })
    return
  }
  // A rollback restores the template of an earlier revision, as `kubectl rollout undo` does.
  const version = Math.max(0, versionOf(app.spec.template) + (chance(random, 0.3) ? -1 : 1))
  const template = templateOf(kind, name, version)
  await client.patch(resource, app.metadata, { spec: { template } })
}

async function finish(kind: AppWorkloadKind, { client }: KubeUserContext): Promise<void> {
  for (const { metadata, spec } of await listOf(client, kind.resource)) {
    if (!kind.names.includes(metadata.name)) continue
    const version = versionOf(spec.template)
    const isBroken = startOf(kind, version) === NEVER_SECONDS
    const template = templateOf(kind, metadata.name, isBroken ? version - 1 : version)
    await client.patch(kind.resource, metadata, { spec: { ...kind.resume, template } })
  }
}

function templateOf(kind: AppWorkloadKind, app: string, version: number): object {
  return podTemplate({ app, version, share: kind.share, startSeconds: startOf(kind, version) })
}

function startOf({ startSeconds }: AppWorkloadKind, version: number): number {
  return startSeconds[version % startSeconds.length] ?? 0
}
