import { test } from 'tap'
import { connect, prefix } from '../../../../src/client/index.ts'
import { CustomResourceDefinition } from '../../../../src/kube/api/generated/apiextensions.ts'
import { StorageVersionMigration } from '../../../../src/kube/api/generated/storagemigration.ts'
import { conditionOf } from '../../../../src/kube/api/objects/conditions.ts'
import { connectKube } from '../../../../src/kube/sdk/index.ts'
import { startCluster } from '../../../../src/local/testing/index.ts'
import { binding, definition, policy } from '../../apiserver/webhooks/objects.ts'
import { BINDINGS, POLICIES, rule } from '../../apiserver/webhooks/scene.ts'
import { promptly } from '../../../harness/until.ts'

const POTS = '/apis/example.com/v1/namespaces/default/pots'

void test('a StorageVersionMigration rewrites every object in the current storage version', async (t) => {
  const cluster = await startCluster({ nodes: 0 })
  const store = connect({ endpoints: cluster.endpoints })
  t.teardown(() => {
    store.close()
    return cluster.stop()
  })
  const client = await connectKube({ kubeconfig: cluster.kubeconfig })
  const type = { apiVersion: 'apiextensions.k8s.io/v1', kind: 'CustomResourceDefinition' }
  const storeAs = (version: string) => cluster.apply({ ...type, ...definition('pots', version) })
  const migrate = async (name: string, resource: object) => {
    const spec = { resource: { group: '', resource: '', ...resource } }
    await client.create(StorageVersionMigration, { metadata: { name }, spec })
    return promptly('it has ended', async () => {
      const { conditions } = (await client.get(StorageVersionMigration, { name }))?.status ?? {}
      return conditionOf(conditions, 'Running')?.status === 'False' ? conditions?.at(-1) : undefined
    })
  }
  const stored = async (): Promise<readonly unknown[]> => {
    const { kvs } = await store.range(prefix('/registry/example.com/pots/'))
    const crd = await client.get(CustomResourceDefinition, { name: 'pots.example.com' })
    const versions = kvs.map(
      ({ value }) => /example.com\/(v\d)/.exec(Buffer.from(value).toString())?.[1],
    )
    return [versions, crd?.status.storedVersions]
  }
  await storeAs('v1')
  for (const name of ['a', 'b']) {
    await client.api.call('POST', POTS, {
      apiVersion: 'example.com/v1',
      kind: 'Pot',
      metadata: { name },
    })
  }
  await storeAs('v2')
  const pots = { group: 'example.com', resource: 'pots' }
  const matchConstraints = { resourceRules: [rule('pots', 'UPDATE')] }
  const validations = [{ expression: "object.metadata.name != 'b'", message: 'not b' }]
  await client.api.call('POST', POLICIES, { ...policy('a', { matchConstraints, validations }) })
  await client.api.call('POST', BINDINGS, { ...binding('a', 'a') })
  t.match(await migrate('refused', pots), { type: 'Failed', message: /^1\/2 not yet .* not b$/ })
  t.same(await stored(), [
    ['v2', 'v1'],
    ['v1', 'v2'],
  ])

  await client.api.call('DELETE', BINDINGS)
  t.match(await migrate('again', pots), { type: 'Succeeded', status: 'True' })
  t.same(await stored(), [['v2', 'v2'], ['v2']])
  t.match(await migrate('built-in', { resource: 'namespaces' }), { type: 'Succeeded' })
  t.match(await migrate('events', { resource: 'events' }), { type: 'Succeeded' })
  await t.rejects(migrate('bad', { resource: 'Pods' }), { status: 422, message: /DNS-1035/ })
  const change = client.patch(
    StorageVersionMigration,
    { name: 'again' },
    { spec: { resource: { resource: 'jugs' } } },
  )
  await t.rejects(change, { message: /immutable/ })
})
