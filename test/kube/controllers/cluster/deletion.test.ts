import { test, type Test } from 'tap'
import { sleep } from '../../../../src/base/index.ts'
import { Pod } from '../../../../src/kube/api/generated/core.ts'
import { objectsOf, valueAt } from '../../../../src/kube/api/json.ts'
import { nameOf, uidOf } from '../../../../src/kube/api/metadata.ts'
import type { KubeComponentDeps } from '../../../../src/kube/client/cache/informers.ts'
import type { KubeClientRequests } from '../../../../src/kube/client/kube-client.ts'
import { crdFinalizer } from '../../../../src/kube/controllers/apiserver/crd-finalizer.ts'
import { garbageCollector } from '../../../../src/kube/controllers/cluster/garbage-collector.ts'
import { namespaceController } from '../../../../src/kube/controllers/cluster/namespace.ts'
import { realClock } from '../../../../src/os/index.ts'
import type { JsonObject } from '../../../../src/proto/index.ts'
import { startApi } from '../../../harness/api/api.ts'
import { promptly } from '../../../harness/until.ts'
import { runEach, worldOf } from '../../../harness/api/world.ts'

// The controllers that delete, on a real API server, with watches that lag and requests that fail.

const SPACES = '/api/v1/namespaces'
const SPACE = `${SPACES}/default`
const MAPS = `${SPACE}/configmaps`
const DEFINITIONS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions'
const ROLES = '/apis/rbac.authorization.k8s.io/v1/clusterroles'
const HELD = { finalizers: ['example.com/hold'] }
const POD = { spec: { containers: [{ name: 'c', image: 'i' }] } }

class DeletionWorld {
  readonly world: KubeComponentDeps
  /** The controllers' requests, such as `DELETE /api/v1/...` or `WATCH /api/v1/...`. */
  readonly calls: string[] = []
  /** Runs before each of the controllers' requests. */
  before: (call: string) => Promise<void> = async () => {}
  readonly #api: KubeClientRequests
  readonly #stalled = new Map<string, Promise<void>>()
  #probes = 0

  static async start(t: Test): Promise<DeletionWorld> {
    const caller = await startApi(t)
    return new DeletionWorld(t, caller.client('user'), caller.client('controllers'))
  }

  constructor(t: Test, api: KubeClientRequests, theirs: KubeClientRequests) {
    this.#api = api
    const note = async (call: string): Promise<void> => {
      await this.before(call)
      this.calls.push(call)
    }
    const stalled = this.#stalled
    this.world = worldOf(t, {
      async call(method, path, ...rest) {
        await note(`${method} ${path}`)
        return theirs.call(method, path, ...rest)
      },
      async *watch(path, ...rest) {
        await note(`WATCH ${path}`)
        for await (const event of theirs.watch(path, ...rest)) {
          await stalled.get(/(\w+)\?/.exec(path)?.[1] ?? '')
          yield event
        }
      },
    })
  }

  /** Holds back the watch events of a resource until the returned function is called. */
  stall(plural: string): () => void {
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#stalled.set(plural, promise)
    return resolve
  }

  /** Creates an object, and returns a blocking reference to it. */
  async create(path: string, name: string, metadata = {}, rest = {}): Promise<JsonObject> {
    const made = await this.#api.call('POST', path, { metadata: { name, ...metadata }, ...rest })
    const { apiVersion = '', kind = '' } = made
    return { apiVersion, kind, name, uid: uidOf(made), blockOwnerDeletion: true }
  }

  get(path: string): Promise<JsonObject | undefined> {
    return this.#api.call('GET', path).catch(() => undefined)
  }

  async patch(path: string, metadata: JsonObject): Promise<void> {
    await this.#api.call('PATCH', path, { metadata }, 'merge-patch+json')
  }

  async delete(path: string, policy = 'Background'): Promise<void> {
    await this.#api.call('DELETE', `${path}?propagationPolicy=${policy}`)
  }

  async gone(path: string): Promise<void> {
    await promptly(`${path} is gone`, async () => (await this.get(path)) === undefined)
  }

  /** Resolves once the collector has handled what it had seen before. */
  async collected(): Promise<void> {
    const name = `probe-${this.#probes++}`
    const ownerReferences = [{ apiVersion: 'v1', kind: 'Node', name: 'never', uid: name }]
    await this.create(ROLES, name, { ownerReferences })
    await this.gone(`${ROLES}/${name}`)
  }

  /** Defines the kind `Thing`, or another, and returns the path of its objects. */
  async define(kind = 'Thing', version = 'v1'): Promise<string> {
    const plural = `${kind.toLowerCase()}s`
    const schema = { openAPIV3Schema: { type: 'object' } }
    const versions = [{ name: version, served: true, storage: true, schema }]
    const spec = { group: 'example.com', scope: 'Namespaced', names: { plural, kind }, versions }
    await this.create(DEFINITIONS, `${plural}.example.com`, {}, { spec })
    return `/apis/example.com/${version}/namespaces/default/${plural}`
  }
}

async function startCollector(t: Test): Promise<DeletionWorld> {
  const rig = await DeletionWorld.start(t)
  rig.world.informers.of(Pod)
  runEach(rig.world, garbageCollector)
  await rig.collected()
  return rig
}

const ownedBy = (...ownerReferences: readonly JsonObject[]) => ({ ownerReferences })
const ownersOf = (object: JsonObject = {}) =>
  objectsOf(valueAt(object, 'metadata.ownerReferences')).map(({ name }) => name)

void test('the garbage collector needs one pod watch, and one request per pod under each policy', async (t) => {
  const rig = await startCollector(t)
  t.equal(rig.calls.filter((call) => call.startsWith('WATCH /api/v1/pods?')).length, 1)
  const count = 50
  const pods = async () => objectsOf((await rig.get(`${SPACE}/pods`))?.['items'])
  for (const policy of ['Background', 'Foreground', 'Orphan']) {
    const owner = await rig.create(MAPS, 'owner')
    for (let at = 0; at < count; at++)
      await rig.create(`${SPACE}/pods`, `p${at}`, ownedBy(owner), POD)
    await rig.collected()
    rig.calls.length = 0
    await rig.delete(`${MAPS}/owner`, policy)
    await rig.gone(`${MAPS}/owner`)
    if (policy === 'Background') await promptly('no pods', async () => !(await pods()).length)
    const left = await pods()
    t.same([left.length, left.flatMap(ownersOf)], [policy === 'Orphan' ? count : 0, []])
    t.equal(rig.calls.filter((call) => call.includes('/pods/')).length, count, policy)
  }
})

void test('foreground deletion waits for grandchildren and completes despite an ownership cycle', async (t) => {
  const rig = await startCollector(t)
  const child = await rig.create(MAPS, 'child', ownedBy(await rig.create(MAPS, 'top')))
  await rig.create(MAPS, 'leaf', { ...ownedBy(child), ...HELD })
  await rig.create(MAPS, 'shared', ownedBy(child, await rig.create(MAPS, 'other')))
  await rig.collected()
  await rig.delete(`${MAPS}/top`, 'Foreground')
  await promptly('the leaf terminates', async () =>
    valueAt((await rig.get(`${MAPS}/leaf`)) ?? {}, 'metadata.deletionTimestamp'),
  )
  await rig.collected()
  t.ok(await rig.get(`${MAPS}/top`))
  await rig.patch(`${MAPS}/leaf`, { finalizers: null })
  await rig.gone(`${MAPS}/top`)
  t.same(ownersOf(await rig.get(`${MAPS}/shared`)), ['other'])

  const b = await rig.create(MAPS, 'b', ownedBy(await rig.create(MAPS, 'a')))
  await rig.patch(`${MAPS}/a`, ownedBy(b))
  await rig.collected()
  await rig.delete(`${MAPS}/a`, 'Foreground')
  await rig.gone(`${MAPS}/a`)
  await rig.gone(`${MAPS}/b`)
})

void test('the garbage collector keeps an object whose owner exists, even with stale caches', async (t) => {
  const rig = await startCollector(t)
  rig.stall('secrets')
  const owner = await rig.create(`${SPACE}/secrets`, 'owner')
  await rig.create(MAPS, 'kept', ownedBy(owner))
  await rig.create(ROLES, 'wide', ownedBy(owner))
  await rig.create(MAPS, 'misnamed', ownedBy({ ...owner, name: 'another' }))
  await rig.gone(`${MAPS}/misnamed`)
  await rig.collected()
  t.ok(await rig.get(`${MAPS}/kept`), 'a wrong reference does not condemn a right one')
  t.ok(await rig.get(`${ROLES}/wide`), 'an owner that cannot be looked up is taken to exist')

  await rig.create(MAPS, 'adopted', ownedBy(await rig.create(ROLES, 'first')))
  await rig.collected()
  const resume = rig.stall('configmaps')
  await rig.patch(`${MAPS}/adopted`, ownedBy(owner))
  await rig.delete(`${ROLES}/first`)
  await promptly('a try', () => rig.calls.includes(`DELETE ${MAPS}/adopted`))
  resume()
  await rig.collected()
  t.ok(await rig.get(`${MAPS}/adopted`), 'an adoption that the cache lacks is respected')
})

void test('orphan deletion also releases a dependent that the cache has not yet seen', async (t) => {
  const rig = await startCollector(t)
  const resume = rig.stall('configmaps')
  await rig.create(MAPS, 'late', ownedBy(await rig.create(`${SPACE}/secrets`, 'owner')))
  await rig.delete(`${SPACE}/secrets/owner`, 'Orphan')
  await rig.gone(`${SPACE}/secrets/owner`)
  resume()
  await rig.collected()
  t.match(await rig.get(`${MAPS}/late`), { metadata: { name: 'late', ownerReferences: undefined } })
})

void test('the garbage collector handles CRDs of any version as they are created and deleted', async (t) => {
  const rig = await startCollector(t)
  runEach(rig.world, crdFinalizer)
  const things = await rig.define()
  const betas = await rig.define('Beta', 'v1beta1')
  await rig.create(betas, 'owned', ownedBy(await rig.create(things, 'owner')))
  await rig.delete(`${things}/owner`)
  await rig.gone(`${betas}/owned`)

  const brief = `${DEFINITIONS}/briefs.example.com`
  rig.before = async (call) => {
    if (!call.startsWith('GET /apis/example.com/v1/briefs')) return
    rig.before = async () => {}
    await rig.delete(brief)
    await rig.gone(brief)
  }
  await rig.define('Brief')
  await rig.gone(brief)
  await rig.collected()
  t.pass('a CRD that goes as soon as it is found does not stop the collector')
})

void test('a CRD is deleted after its last custom resource, with no polling meanwhile', async (t) => {
  const rig = await DeletionWorld.start(t)
  runEach(rig.world, crdFinalizer)
  const things = await rig.define()
  await rig.create(things, 'free')
  await rig.create(things, 'held', HELD)
  await rig.delete(`${DEFINITIONS}/things.example.com`)
  await rig.gone(`${things}/free`)
  await quiet(rig)
  t.ok(await rig.get(`${DEFINITIONS}/things.example.com`))
  await rig.patch(`${things}/held`, { finalizers: null })
  await rig.gone(`${DEFINITIONS}/things.example.com`)
  await rig.define()
  t.same((await rig.get(things))?.['items'], [])
})

/** Resolves when the controllers have sent no request for a while. */
async function quiet({ calls }: DeletionWorld): Promise<void> {
  await promptly('the requests end', async () => {
    const count = calls.length
    await sleep(realClock, 300)
    return calls.length === count
  })
}

void test('namespace deletion removes pods first and reports what remains in conditions', async (t) => {
  const rig = await DeletionWorld.start(t)
  const space = `${SPACES}/some`
  await rig.create(SPACES, 'some')
  await rig.create(`${space}/pods`, 'p', HELD, POD)
  await rig.create(`${space}/configmaps`, 'c')
  const template = { spec: { ...POD.spec, restartPolicy: 'Never' } }
  await rig.create('/apis/batch/v1/namespaces/some/jobs', 'j', {}, { spec: { template } })
  runEach(rig.world, namespaceController)
  await rig.delete(space)
  const conditions = await promptly('conditions', async () =>
    valueAt((await rig.get(space)) ?? {}, 'status.conditions'),
  )
  t.match(conditions, [
    { type: 'NamespaceDeletionDiscoveryFailure', status: 'False' },
    { type: 'NamespaceDeletionGroupVersionParsingFailure', status: 'False' },
    { type: 'NamespaceDeletionContentFailure', status: 'False' },
    { type: 'NamespaceContentRemaining', message: 'pods. has 1 resource instances' },
    { type: 'NamespaceFinalizersRemaining', message: 'example.com/hold in 1 resource instances' },
  ])
  await quiet(rig)
  t.ok(await rig.get(`${space}/configmaps/c`))
  await rig.patch(`${space}/pods/p`, { finalizers: null })
  await rig.gone(space)
  t.same((await rig.get('/apis/batch/v1/jobs'))?.['items'], [])
})

void test('if one resource fails to delete, the namespace stays but its other contents are deleted', async (t) => {
  const rig = await DeletionWorld.start(t)
  const space = `${SPACES}/some`
  await rig.create(SPACES, 'some')
  for (const plural of ['configmaps', 'secrets']) await rig.create(`${space}/${plural}`, 'a')
  rig.before = async (call) => {
    if (call.startsWith(`DELETE ${space}/configmaps`)) throw new Error('not now')
  }
  runEach(rig.world, namespaceController)
  await rig.delete(space)
  await rig.gone(`${space}/secrets/a`)
  const conditions = await promptly('conditions', async () =>
    valueAt((await rig.get(space)) ?? {}, 'status.conditions'),
  )
  t.match(conditions, { 2: { reason: 'ContentDeletionFailed', message: 'configmaps: not now' } })
  rig.before = async () => {}
  await rig.gone(space)
  t.notOk(await rig.get(`${space}/configmaps/a`))
})

void test('a stale namespace controller does not empty a namespace recreated with the same name', async (t) => {
  const rig = await DeletionWorld.start(t)
  const space = `${SPACES}/again`
  await rig.create(SPACES, 'again')
  rig.before = async (call) => {
    if (call === `PUT ${space}/finalize`) rig.stall('namespaces')
  }
  runEach(rig.world, namespaceController)
  await rig.delete(space)
  await rig.gone(space)
  await rig.create(SPACES, 'again')
  rig.calls.length = 0
  await rig.create(`${space}/configmaps`, 'precious')
  await promptly('the stale key is planned', () => rig.calls.includes(`GET ${space}`))
  await quiet(rig)
  t.equal(nameOf((await rig.get(`${space}/configmaps/precious`)) ?? {}), 'precious')
})
