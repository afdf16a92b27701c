import t, { type Test } from 'tap'
import { SILENT_LOG, sleep } from '../../../src/base/index.ts'
import { realClock } from '../../../src/member/index.ts'
import { OWNER } from '../../../src/kube/apiserver/authn/user.ts'
import { inMemoryTransport } from '../../../src/kube/apiserver/index.ts'
import { ApiClient } from '../../../src/kube/client/api-client.ts'
import { GarbageCollector } from '../../../src/kube/controllers/garbage-collector.ts'
import type { InformerWorld } from '../../../src/kube/client/informer.ts'
import { runCustomResources } from '../../../src/kube/controllers/crd-finalizer.ts'
import { runNamespaces } from '../../../src/kube/controllers/namespace.ts'
import type { JsonObject } from '../../../src/proto/index.ts'
import { startApi, type ApiCaller } from '../apiserver/api-rig.ts'

t.setTimeout(30_000)

const SPACE = '/api/v1/namespaces/default'
const DEFINITIONS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions'
const THINGS = `${DEFINITIONS}/things.example.com`
/** They are in no namespace. */
const ROLES = '/apis/rbac.authorization.k8s.io/v1/clusterroles'

/** A controller's client, with which a test does something at just the wrong moment. */
class WatchedClient extends ApiClient {
  /** What was called and answered, as `DELETE /api/v1/...`. */
  readonly calls: string[] = []
  /** Done before each call, and before each watch, which is `WATCH /api/v1/...`. */
  before: (call: string) => Promise<void> = async () => {}
  /** Events of the resource come once its promise resolves. */
  late: { readonly plural: string; readonly until: Promise<void> } | undefined

  override async call(...asked: Parameters<ApiClient['call']>): Promise<JsonObject> {
    const [method, path, ...rest] = asked
    const name = `${method} ${path}`
    await this.before(name)
    try {
      // A few objects are many pages then.
      return await super.call(method, path.replace(/limit=\d+/, 'limit=2'), ...rest)
    } finally {
      this.calls.push(name)
    }
  }

  override async *watch(...asked: Parameters<ApiClient['watch']>): ReturnType<ApiClient['watch']> {
    await this.before(`WATCH ${asked[0]}`)
    for await (const event of super.watch(...asked)) {
      if (this.late !== undefined && asked[0].includes(`/${this.late.plural}?`)) {
        await this.late.until
      }
      yield event
    }
  }
}

interface Rig {
  readonly caller: ApiCaller
  readonly api: WatchedClient
  readonly world: InformerWorld
}

async function startRig(t: Test): Promise<Rig> {
  const caller = await startApi(t)
  const transport = inMemoryTransport(caller.server, OWNER)
  const api = new WatchedClient({ transport, clock: realClock, name: 'controllers' })
  const ending = new AbortController()
  t.teardown(() => ending.abort())
  const world = { api, clock: realClock, log: SILENT_LOG, signal: ending.signal }
  return { caller, api, world }
}

async function until(isSo: () => boolean | Promise<boolean>): Promise<void> {
  while (!(await isSo())) await sleep(realClock, 10)
}

async function defineThings({ caller }: Rig): Promise<void> {
  const schema = { openAPIV3Schema: { type: 'object' } }
  const spec = {
    group: 'example.com',
    scope: 'Namespaced',
    names: { plural: 'things', kind: 'Thing' },
    versions: [{ name: 'v1', served: true, storage: true, schema }],
  }
  await caller.call('POST', DEFINITIONS, { metadata: { name: 'things.example.com' }, spec })
}

/** Makes a secret, and answers how others name it as their owner. */
async function makeOwner({ caller }: Rig, name: string): Promise<JsonObject> {
  const { metadata } = await caller.call('POST', `${SPACE}/secrets`, { metadata: { name } })
  const { uid = '' } = metadata as JsonObject
  return { apiVersion: 'v1', kind: 'Secret', name, uid }
}

async function isGone({ caller }: Rig, path: string): Promise<boolean> {
  return (await caller.call('GET', path)).code === 404
}

/** Resolves once the collector has done what was asked of it before. */
async function collected(rig: Rig, name: string): Promise<void> {
  const owner = { apiVersion: 'v1', kind: 'Node', name: 'never', uid: 'never' }
  await rig.caller.call('POST', ROLES, { metadata: { name, ownerReferences: [owner] } })
  await until(() => isGone(rig, `${ROLES}/${name}`))
}

t.test('what was left behind stays, also where the collector hears late of it', async (t) => {
  const rig = await startRig(t)
  const { caller, api, world } = rig
  void new GarbageCollector(world).run()
  await collected(rig, 'begun')
  const owner = await makeOwner(rig, 'owner')
  const metadata = { name: 'left', ownerReferences: [owner] }
  await caller.call('POST', `${SPACE}/configmaps`, { metadata })
  await collected(rig, 'known')
  let hear = (): void => {}
  api.late = { plural: 'configmaps', until: new Promise((resolve) => (hear = resolve)) }
  const options = { kind: 'DeleteOptions', apiVersion: 'v1', propagationPolicy: 'Orphan' }
  await caller.call('DELETE', `${SPACE}/secrets/owner`, options)
  await until(() => api.calls.includes(`DELETE ${SPACE}/configmaps/left`))
  hear()
  await collected(rig, 'heard')
  t.notOk(await isGone(rig, `${SPACE}/configmaps/left`))
})

t.test('what is in no namespace stays where its owner would be in one', async (t) => {
  const rig = await startRig(t)
  const { caller, api, world } = rig
  void new GarbageCollector(world).run()
  await collected(rig, 'begun')
  api.late = { plural: 'secrets', until: new Promise(() => {}) }
  const metadata = { name: 'wide', ownerReferences: [await makeOwner(rig, 'owner')] }
  await caller.call('POST', ROLES, { metadata })
  await collected(rig, 'asked')
  t.notOk(await isGone(rig, `${ROLES}/wide`))
})

t.test('a namespace that was made anew keeps what is in it', async (t) => {
  const rig = await startRig(t)
  const { caller, api, world } = rig
  const spaces = '/api/v1/namespaces'
  const space = '/api/v1/namespaces/again'
  const metadata = { name: 'again', finalizers: ['example.com/operator'] }
  await caller.call('POST', spaces, { metadata })
  let isAnew = false
  api.before = async () => {
    if (isAnew || !api.calls.includes(`PUT ${space}/finalize`)) return
    isAnew = true
    const free = { metadata: { finalizers: null } }
    await caller.call('PATCH', space, free, 'application/merge-patch+json')
    await caller.call('POST', spaces, { metadata: { name: 'again' } })
    await caller.call('POST', `${space}/configmaps`, { metadata: { name: 'precious' } })
  }
  void runNamespaces(world)
  await caller.call('DELETE', space)
  await until(() => isAnew)
  await caller.call('POST', spaces, { metadata: { name: 'next' } })
  await caller.call('DELETE', `${spaces}/next`)
  await until(() => isGone(rig, `${spaces}/next`))
  t.notOk(await isGone(rig, `${space}/configmaps/precious`))
})

t.test('what cannot be deleted in a namespace keeps nothing else there', async (t) => {
  const rig = await startRig(t)
  const { caller, api, world } = rig
  const space = '/api/v1/namespaces/some'
  await caller.call('POST', '/api/v1/namespaces', { metadata: { name: 'some' } })
  for (const plural of ['configmaps', 'secrets']) {
    await caller.call('POST', `${space}/${plural}`, { metadata: { name: 'a' } })
  }
  let isBroken = true
  api.before = async (call) => {
    if (isBroken && call === `DELETE ${space}/configmaps`) throw new Error('not now')
  }
  void runNamespaces(world)
  await caller.call('DELETE', space)
  await until(() => isGone(rig, `${space}/secrets/a`))
  t.notOk(await isGone(rig, `${space}/configmaps/a`))
  isBroken = false
  await until(() => isGone(rig, space))
})

t.test('a definition that goes as soon as it is found does not stop the collector', async (t) => {
  const rig = await startRig(t)
  const { caller, api, world } = rig
  let isFound = false
  api.before = async (call) => {
    if (isFound || !call.startsWith('WATCH /apis/example.com/v1/things')) return
    isFound = true
    await caller.call('DELETE', THINGS)
    await until(() => isGone(rig, THINGS))
  }
  void runCustomResources(world)
  void new GarbageCollector(world).run()
  await collected(rig, 'begun')
  await defineThings(rig)
  await until(() => isFound)
  await collected(rig, 'later')
  t.ok(await isGone(rig, THINGS))
})

t.test('all objects of a definition go before it, however many there are', async (t) => {
  const rig = await startRig(t)
  const { caller, api, world } = rig
  const things = '/apis/example.com/v1/namespaces/default/things'
  await defineThings(rig)
  const names = Array.from({ length: 5 }, (_, at) => `thing-${at}`)
  await Promise.all(names.map((name) => caller.call('POST', things, { metadata: { name } })))
  void runCustomResources(world)
  await caller.call('DELETE', THINGS)
  await until(() => isGone(rig, THINGS))
  t.equal(api.calls.filter((call) => call.startsWith(`DELETE ${things}/`)).length, names.length)
  await defineThings(rig)
  t.match(await caller.call('GET', things), { items: [] })
})
