import { chance, pick, sleep } from '../../../base/index.ts'
import { Deployment } from '../../../kube/api/generated/apps.ts'
import { Node, Pod } from '../../../kube/api/generated/core.ts'
import { PodDisruptionBudget } from '../../../kube/api/generated/policy.ts'
import { controllerOf } from '../../../kube/api/objects/owners.ts'
import { isActive } from '../../../kube/api/objects/pods.ts'
import { evictPod } from '../../../kube/client/drain.ts'
import { hasStatus, type KubeClient } from '../../../kube/client/kube-client.ts'
import { podTemplate } from './templates.ts'
import { anyOf, listOf, NAMESPACE, type KubeUserBehaviour, type KubeUserContext } from './user.ts'

const PAUSE_MS = 200
const BALLAST = { namespace: NAMESPACE, name: 'ballast' }

/** Evicts several pods of one app at once, and gives most apps a budget first. */
export const EVICTIONS: KubeUserBehaviour = {
  async act(user) {
    const { client, random } = user
    const pods = await evictable(client)
    const app = anyOf(random, pods)?.metadata.labels?.['app']
    if (app === undefined) return
    const metadata = { namespace: NAMESPACE, name: app }
    const budget = await client.get(PodDisruptionBudget, metadata)
    if (budget === undefined && app !== 'batch' && app !== 'agent') {
      const bound = pick(random, [{ minAvailable: 1 }, { minAvailable: 2 }, { maxUnavailable: 1 }])
      const spec = { ...bound, selector: { matchLabels: { app } } }
      await client.create(PodDisruptionBudget, { metadata, spec })
    } else if (budget !== undefined && chance(random, 0.1)) {
      await client.delete(PodDisruptionBudget, metadata)
    } else {
      const victims = pods.filter((pod) => pod.metadata.labels?.['app'] === app)
      await evictAll(user, chance(random, 0.5) ? victims : victims.slice(-1))
    }
  },
}

/** Cordons a node and evicts its pods as `kubectl drain` does, or lifts the cordon again. */
export const DRAINS: KubeUserBehaviour = {
  async act(user) {
    const { client, random } = user
    const nodes = await listOf(client, Node)
    const node = nodes.find(({ spec }) => spec.unschedulable) ?? anyOf(random, nodes)
    if (node === undefined) return
    const unschedulable = node.spec.unschedulable !== true || chance(random, 0.4)
    await client.patch(Node, node.metadata, { spec: { unschedulable } })
    const pods = (await evictable(client)).filter(
      (pod) => pod.spec.nodeName === node.metadata.name && controllerOf(pod)?.kind !== 'DaemonSet',
    )
    if (unschedulable) await evictAll(user, pods)
  },
  async finish({ client }) {
    for (const { metadata } of await listOf(client, Node)) {
      await client.patch(Node, metadata, { spec: { unschedulable: false } })
    }
  },
}

/** Scales a Deployment of large pods, so that pods compete for room. It is gone at the end. */
export const SCARCITY: KubeUserBehaviour = {
  async act({ client, random }) {
    const replicas = random.below(10)
    if ((await client.get(Deployment, BALLAST)) !== undefined) {
      await client.patch(Deployment, BALLAST, { spec: { replicas } })
      return
    }
    const template = podTemplate({ app: BALLAST.name, version: 0, share: 0.45, startSeconds: 0 })
    const spec = { replicas, selector: { matchLabels: { app: BALLAST.name } }, template }
    await client.create(Deployment, { metadata: BALLAST, spec })
  },
  async finish({ client }) {
    if ((await client.get(Deployment, BALLAST)) !== undefined) {
      await client.delete(Deployment, BALLAST)
    }
  },
}

/** An unbound pod would vanish without the condition by which the judges know an eviction. */
async function evictable(client: KubeClient): Promise<readonly Pod[]> {
  const pods = await listOf(client, Pod)
  return pods.filter((pod) => isActive(pod) && pod.spec.nodeName !== undefined)
}

/** The pauses let a budget's controller act between two evictions, on whatever it has seen. */
export async function evictAll(
  { client, clock, random }: Pick<KubeUserContext, 'client' | 'clock' | 'random'>,
  pods: readonly Pod[],
): Promise<void> {
  for (const pod of pods) {
    await evictPod(client, pod).catch((error: unknown) => {
      if (!hasStatus(error, 404, 409, 429)) throw error
    })
    await sleep(clock, PAUSE_MS * random.next())
  }
}
