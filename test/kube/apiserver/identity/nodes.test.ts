import { text } from 'node:stream/consumers'
import { test } from 'tap'
import { Pod, Secret } from '../../../../src/kube/api/generated/core.ts'
import { COMPONENT_REFUSALS } from '../../../../src/kube/apiserver/authz/component-refusals.ts'
import { resourceAction } from '../../../../src/kube/apiserver/authz/action.ts'
import { nodeAuthorizer } from '../../../../src/kube/apiserver/authz/node/node-authorizer.ts'
import { nodeUser } from '../../../../src/kube/apiserver/authz/node/node-user.ts'
import {
  indexed,
  WatchCacheIndex,
} from '../../../../src/kube/apiserver/storage/watch-cache-index.ts'
import { StoredObject, textToStore } from '../../../../src/kube/apiserver/storage/stored-object.ts'
import { KubeClient } from '../../../../src/kube/client/kube-client.ts'
import type { JsonObject } from '../../../../src/proto/index.ts'
import { startApi, type TestApi } from '../../../harness/api/api.ts'
import { NODE_RECORDING, nodeCases } from './node-cases.ts'
import { replay } from './replay.ts'
import { CONTAINERS } from './stage.ts'

const at = (name: string) => ({ namespace: 'default', name })
const specOn = (nodeName: string, secretName: string) => {
  return { nodeName, containers: CONTAINERS, volumes: [{ name: 'v', secret: { secretName } }] }
}

function agentOf(api: TestApi, node: string): KubeClient {
  const { name, groups } = nodeUser(node)
  return new KubeClient(api.client(name, groups))
}

void test('the Node authorizer and NodeRestriction answer as in kube-apiserver', (t) =>
  replay(t, nodeCases, NODE_RECORDING))

void test("with the default roles, a node agent can read only its own pods' Secrets", async (t) => {
  const api = await startApi(t)
  const admin = new KubeClient(api.client())
  for (const name of ['mine', 'theirs']) {
    await admin.create(Secret, { metadata: at(name) })
    await admin.create(Pod, { metadata: at(name), spec: specOn(name, name) })
  }
  // A mirror pod gives no rights, even one that an administrator has created.
  const annotations = { 'kubernetes.io/config.mirror': 'x' }
  const volumes = [{ name: 'v', configMap: { name: 'map' } }]
  const spec = { nodeName: 'mine', containers: CONTAINERS, volumes }
  await admin.create(Pod, { metadata: { ...at('mirror'), annotations }, spec })
  const agent = agentOf(api, 'mine')
  const firstEvent = (fieldSelector?: string) => {
    const options = { namespace: 'default', fieldSelector, resourceVersion: '0' }
    const events = agent.watch(Secret, options, new AbortController().signal)
    return events.next().finally(() => void events.return())
  }
  t.ok(await agent.get(Secret, at('mine')))
  t.ok(await agent.find(Secret, at('mine')))
  t.has(await firstEvent('metadata.name=mine'), { value: { type: 'ADDED' } })
  t.equal((await agent.list(Pod)).items.length, 3, 'its network policies need all pods')
  const attempts: Record<string, () => Promise<unknown>> = {
    get: () => agent.get(Secret, at('theirs')),
    'list by name': () => agent.find(Secret, at('theirs')),
    'watch by name': () => firstEvent('metadata.name=theirs'),
    list: () => agent.list(Secret),
    watch: () => firstEvent(),
    "a mirror pod's ConfigMap": () =>
      agent.api.call('GET', '/api/v1/namespaces/default/configmaps/map'),
  }
  for (const [what, attempt] of Object.entries(attempts))
    await t.rejects(attempt, /is forbidden/, what)
  const both = 'metadata.name=mine,metadata.name=theirs'
  t.same((await agent.list(Secret, { namespace: 'default', fieldSelector: both })).items, [])
  const { body } = await api.send('GET', '/metrics')
  t.match(body && (await text(body)), `${COMPONENT_REFUSALS}{user="system:nodes"} 2`)
})

void test("a node can read a new pod's Secret even while the API server's cache lags", async (t) => {
  let held = Promise.resolve()
  const api = await startApi(t, undefined, { beforeEvent: () => held })
  const admin = new KubeClient(api.client())
  await admin.create(Secret, { metadata: at('key') })
  const { promise, resolve: release } = Promise.withResolvers<void>()
  held = promise
  await admin.create(Pod, { metadata: at('new'), spec: specOn('mine', 'key') })
  const reading = agentOf(api, 'mine').get(Secret, at('key'))
  // This takes several turns of the store, in which the node's request is first decided.
  await admin.create(Secret, { metadata: at('later') })
  release()
  t.ok(await reading)
})

void test("the Node authorizer parses only the node's own pods, and each version once", async (t) => {
  const index = new WatchCacheIndex()
  for (let count = 0; count < 1000; count++) {
    const pod = { metadata: at(`p${count}`), spec: specOn(`n${count % 100}`, `s${count}`) }
    index.set(indexed(new StoredObject(`pods/default/p${count}`, 1, textToStore(pod)), pod))
  }
  const reads = t.capture(StoredObject.prototype, 'read', function (this: StoredObject) {
    return JSON.parse(this.text.toString()) as JsonObject
  })
  const authorize = nodeAuthorizer({ index })
  const mayGet = (name: string): boolean => {
    const action = resourceAction({ verb: 'get', resource: 'secrets', ...at(name) })
    return authorize(nodeUser('n7'), action).isAllowed
  }
  t.same(['s907', 's908', 's7'].map(mayGet), [true, false, true])
  t.equal(reads().length, 10)
})
