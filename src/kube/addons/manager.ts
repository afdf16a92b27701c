import { errorText, retryUntilAborted, sleep, ThrottledLog } from '../../base/index.ts'
import { CustomResourceDefinition } from '../api/generated/apiextensions.ts'
import { Namespace } from '../api/generated/core.ts'
import { ClusterRole, ClusterRoleBinding, Role, RoleBinding } from '../api/generated/rbac.ts'
import { isTrue } from '../api/objects/conditions.ts'
import type { KubeObject, ObjectName } from '../api/objects/resource.ts'
import { isSame } from '../api/objects/same.ts'
import { account, parseRules } from '../api/rbac/default-roles/notation.ts'
import { RBAC_GROUP } from '../api/rbac/rules.ts'
import type { KubeComponentDeps } from '../client/cache/informers.ts'
import { hasStatus, type KubeClient } from '../client/kube-client.ts'
import type { Controller } from '../client/runner/controller.ts'
import type { Addon, AddonDefaultObject } from './addon.ts'

const RETRY = { firstMs: 20, maxMs: 30_000 }
/** A CRD takes a moment to be established, and a store to elect a leader. */
const QUIET_FAILURES = 8
const POLL_MS = 25
const PREPARE_MS = 10_000
/** How long clients wait for the add-ons' objects. kubectl gives discovery 32 s. */
const WAIT_MS = { newCluster: 25_000, older: 8000 }

/** Runs controllers as a service account of `kube-system`. */
export type RunAsServiceAccount = (account: string, controllers: readonly Controller[]) => void

/**
 * Installs an add-on's objects, waits until the cluster uses it, and then grants its rights and
 * runs its controllers. The client must be an administrator's. It retries every failure.
 */
export async function startAddon(
  deps: KubeComponentDeps,
  addon: Addon,
  runAs: RunAsServiceAccount,
): Promise<void> {
  const { client } = deps
  const own = { ...deps, log: deps.log.with({ addon: addon.name }) }
  await untilDone(own, async () => {
    const objects = (await addon.objects?.(client)) ?? []
    // All CRDs are established at once, or each would lengthen the back-off.
    for (const one of objects.filter(isCrd)) await createIfMissing(client, one)
    for (const one of objects) await install(client, one)
  })
  if (deps.signal.aborted) return
  await firstUse(deps, addon)
  await untilDone(own, async () => {
    const name = `keelson-${addon.name}`
    await grant(client, name, addon.rules, undefined)
    await grant(client, name, addon.systemRules, 'kube-system')
    runAs(name, await addon.load())
    own.log.info('started an add-on')
  })
}

/**
 * Resolves when an add-on has prepared the cluster, or has tried for a while. It then goes on
 * trying: a webhook may refuse its writes until the controllers, which wait for this, start its
 * pod.
 */
export function prepareAddon(
  deps: KubeComponentDeps,
  { name, prepare }: Addon,
  readClusterId: () => Promise<string>,
): Promise<void> {
  if (prepare === undefined) return Promise.resolve()
  const own = { ...deps, log: deps.log.with({ addon: name }) }
  const done = untilDone(own, async () => prepare(deps.client, await readClusterId()))
  const patience = new AbortController()
  const waited = sleep(deps.clock, PREPARE_MS, patience.signal).catch(() => undefined)
  return Promise.race([done, waited]).finally(() => patience.abort())
}

/**
 * Resolves when the add-ons' objects are there, whoever adds them, or a while after `startedAt`.
 * In an older cluster only the CRDs count, because its operator may have deleted a class.
 */
export async function untilInstalled(
  { client, clock, signal }: KubeComponentDeps,
  addons: readonly Addon[],
  startedAt: number,
): Promise<void> {
  const system = await client.get(Namespace, { name: 'kube-system' })
  const ageMs = clock.wallTime() - Date.parse(system?.metadata.creationTimestamp ?? '')
  const isNew = ageMs < WAIT_MS.newCluster
  const isInTime = (): boolean =>
    clock.now() < startedAt + (isNew ? WAIT_MS.newCluster : WAIT_MS.older)
  const isPending = async (one: AddonDefaultObject): Promise<boolean> => {
    if (isNew && (await client.get(one.resource, one.object.metadata)) === undefined) return true
    return isPendingCrd(client, one)
  }
  for (const addon of addons) {
    if (!isInTime()) return
    for (const one of (await addon.objects?.(client)) ?? []) {
      while (isInTime() && (await isPending(one))) await sleep(clock, POLL_MS, signal)
    }
  }
}

async function untilDone(deps: KubeComponentDeps, attempt: () => Promise<void>): Promise<void> {
  const { clock, log } = deps
  const warnings = new ThrottledLog(clock, log)
  await retryUntilAborted(deps, {
    attempt,
    pause: RETRY,
    onRetry: (error, failures) => {
      if (failures <= QUIET_FAILURES) return
      warnings.warn('cannot start an add-on; retrying', { error: errorText(error) })
    },
  })
}

/** Rejects while a CRD is not served, since its objects and informers come next. */
async function install(client: KubeClient, one: AddonDefaultObject): Promise<void> {
  const stored = await createIfMissing(client, one)
  const amendment = one.amend?.(stored)
  if (amendment !== undefined) {
    const { patch, subresource } = amendment
    const metadata = { resourceVersion: stored.metadata.resourceVersion }
    await client.patch(one.resource, one.object.metadata, { ...patch, metadata }, { subresource })
  }
  if (await isPendingCrd(client, one)) {
    throw new Error(`the CRD ${one.object.metadata.name} is not established`)
  }
}

function isCrd({ resource }: AddonDefaultObject): boolean {
  return resource.kind === CustomResourceDefinition.kind
}

async function isPendingCrd(client: KubeClient, one: AddonDefaultObject): Promise<boolean> {
  if (!isCrd(one)) return false
  const crd = await client.get(CustomResourceDefinition, one.object.metadata)
  return !isTrue(crd?.status?.conditions ?? [], 'Established')
}

/** Reads first, because a create passes admission, and a webhook that is down would refuse it. */
async function createIfMissing(client: KubeClient, one: AddonDefaultObject): Promise<KubeObject> {
  const { resource, object } = one
  const stored = await client.get(resource, object.metadata)
  if (stored !== undefined) return stored
  return client.create(resource, object).catch((error: unknown) => {
    if (!hasStatus(error, 409)) throw error
    return createIfMissing(client, one)
  })
}

async function firstUse({ informers }: KubeComponentDeps, { usedBy }: Addon): Promise<void> {
  const used = Promise.withResolvers<void>()
  const subscriptions = usedBy.map(({ resource, matches }) =>
    informers.of(resource).subscribe((now) => {
      if (now !== undefined && matches(now)) used.resolve()
    }),
  )
  await used.promise
  for (const unsubscribe of subscriptions) unsubscribe()
}

async function grant(
  client: KubeClient,
  user: string,
  text: string | undefined,
  namespace: string | undefined,
): Promise<void> {
  if (text === undefined) return
  const [role, binding] = namespace ? [Role, RoleBinding] : [ClusterRole, ClusterRoleBinding]
  const metadata: ObjectName = { namespace, name: user.replace('keelson-', 'keelson:addon:') }
  const rules = parseRules(text)
  // A newer release may need other rights.
  if (!isSame((await client.get(role, metadata))?.rules, rules)) {
    await client.apply(role, { metadata, rules }, 'keelson')
  }
  const roleRef = { apiGroup: RBAC_GROUP, kind: role.kind, name: metadata.name }
  const object = { metadata, roleRef, subjects: [account(user)] }
  await createIfMissing(client, { resource: binding, object })
}
