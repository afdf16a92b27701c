// What the API server itself does for machines. No controller runs here.
import 'reflect-metadata'
import { webcrypto } from 'node:crypto'
import { Pkcs10CertificateRequestGenerator } from '@peculiar/x509'
import t, { test } from 'tap'
import { showId } from '../../../../src/base/index.ts'
import { connect } from '../../../../src/client/index.ts'
import { CertificateSigningRequest } from '../../../../src/kube/api/generated/certificates.ts'
import { ConfigMap, Namespace, Node } from '../../../../src/kube/api/generated/core.ts'
import {
  CERTIFICATES_REPORT,
  MEMBER_LABEL,
  VOTERS,
} from '../../../../src/kube/api/objects/credentials/machines.ts'
import { SIGNERS } from '../../../../src/kube/api/objects/credentials/signing-requests.ts'
import { REVOCATIONS } from '../../../../src/kube/api/objects/revocations.ts'
import { KubeClient } from '../../../../src/kube/client/kube-client.ts'
import { algorithm, newKeys } from '../../../../src/base/pki/certificates.ts'
import { startUnloaded } from '../../../harness/api/api.ts'
import { present } from '../../../harness/values.ts'

const { caller, load, openStore } = await startUnloaded(t)
await load()
const admin = new KubeClient(caller.client())
await admin.apply(Namespace, { metadata: { name: 'kube-system' } }, 'test')

await test("the request that removes a machine's Node revokes its certificates", async (t) => {
  const annotations = { [CERTIFICATES_REPORT]: '{}' }
  const nodes = [
    { name: 'a', annotations },
    { name: 'b', annotations },
    { name: 'held', annotations, finalizers: ['example.test/drain'] },
    { name: 'member', annotations, labels: { [MEMBER_LABEL]: '' } },
    { name: 'kubelet' },
  ]
  const revoked = async () =>
    Object.keys((await admin.get(ConfigMap, REVOCATIONS))?.data ?? {}).toSorted()
  for (const metadata of nodes) await admin.create(Node, { metadata })
  await admin.api.call('DELETE', '/api/v1/nodes/a?dryRun=All')
  t.same(await revoked(), [])
  await Promise.all(nodes.map(({ name }) => admin.delete(Node, { name })))
  t.same(await revoked(), ['a', 'b'])
  await admin.patch(Node, { name: 'held' }, { metadata: { finalizers: null } })
  t.same(await revoked(), ['a', 'b', 'held'])
})

await test('a new node cannot take the name of a vote-only member', async (t) => {
  const store = connect({ endpoints: ['127.0.0.1:1'], openChannel: () => openStore(true) })
  t.teardown(() => store.close())
  const member = present((await store.members())[0])
  const ask = async (node: string) => {
    const name = [{ O: ['system:nodes'] }, { CN: [`system:node:${node}`] }]
    const order = { name, keys: await newKeys(), signingAlgorithm: algorithm }
    const request = await Pkcs10CertificateRequestGenerator.create(order, webcrypto)
    return admin.create(CertificateSigningRequest, {
      metadata: { generateName: 'node-' },
      spec: {
        request: btoa(request.toString('pem')),
        signerName: SIGNERS.nodeClient,
        usages: ['digital signature', 'client auth'],
      },
    })
  }
  const report = async (id: bigint): Promise<void> => {
    await admin.apply(ConfigMap, { metadata: VOTERS, data: { [showId(id)]: '{}' } }, 'test')
  }
  await report(member.id + 1n)
  await t.resolves(ask(member.name), 'the report of a former member holds no name')
  await report(member.id)
  await t.rejects(ask(member.name), /is taken by a vote-only member/)
  await t.resolves(ask('other'))
})
