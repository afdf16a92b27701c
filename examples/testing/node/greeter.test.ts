// In a project that has keelson and typescript installed: npx tsc && node --test greeter.test.js
import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { setTimeout as wait } from 'node:timers/promises'
import { ConfigMap, connectKube, startControllers } from 'keelson/kube'
import { startCluster } from 'keelson/testing'
import { greeter, Greeting } from './greeter.js'

const cluster = await startCluster({ members: 3, crds: new URL('../crds', import.meta.url) })
const { kubeconfig } = cluster
const client = await connectKube({ kubeconfig })
const operator = await startControllers([greeter], { kubeconfig })

after(async () => {
  await operator.stop()
  await cluster.stop()
})

const at = { namespace: 'default', name: 'hello' }

async function greet(who: string): Promise<void> {
  await cluster.apply({
    apiVersion: 'example.com/v1',
    kind: 'Greeting',
    metadata: at,
    spec: { who },
  })
}

async function eventually<Value>(read: () => Promise<Value>, wanted: Value): Promise<void> {
  const end = Date.now() + 30_000
  while ((await read()) !== wanted && Date.now() < end) await wait(20)
  assert.equal(await read(), wanted)
}

const mapText = async () => (await client.get(ConfigMap, at))?.data?.['text']

test('a Greeting gets its ConfigMap and its status', async () => {
  await greet('world')
  await eventually(async () => (await client.get(Greeting, at))?.status?.text, 'Hello, world!')
  assert.equal(await mapText(), 'Hello, world!')
})

test('the schema refuses an empty name', async () => {
  await assert.rejects(greet(''), /spec\.who/)
})

test("the operator goes on after the store's leader has crashed", async () => {
  await cluster.killLeader()
  await greet('again')
  await eventually(mapText, 'Hello, again!')
  await cluster.restart()
})

test('the garbage collector deletes the ConfigMap with its Greeting', async () => {
  await client.delete(Greeting, at)
  await eventually(mapText, undefined)
})
