import 'reflect-metadata'
import { webcrypto, X509Certificate } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as x509 from '@peculiar/x509'
import { flattenedVerify } from 'jose'
import t, { test } from 'tap'
import { revocationTime, storeRevocation } from '../../../../src/machines/certificates/revoke.ts'
import {
  checkServingCertificates,
  judgeServingCertificates,
} from '../../../../src/machines/status/serving-certificates.ts'
import { allowJoins, storeToken } from '../../../../src/machines/init-and-join/token-objects.ts'
import * as certificates from '../../../../src/kube/api/generated/certificates.ts'
import * as core from '../../../../src/kube/api/generated/core.ts'
import { ClusterRole, ClusterRoleBinding } from '../../../../src/kube/api/generated/rbac.ts'
import { partOf, valueAt } from '../../../../src/kube/api/json.ts'
import {
  BOOTSTRAP_TOKEN_TYPE,
  CLUSTER_INFO,
} from '../../../../src/kube/api/objects/credentials/bootstrap-token.ts'
import {
  SIGNERS,
  verdictOf,
  withVerdict,
} from '../../../../src/kube/api/objects/credentials/signing-requests.ts'
import { entryOf, REVOCATIONS } from '../../../../src/kube/api/objects/revocations.ts'
import * as pki from '../../../../src/base/pki/certificates.ts'
import {
  collectionPath,
  hasStatus,
  type KubeClient,
} from '../../../../src/kube/client/kube-client.ts'
import { HOSTS_AT } from '../../../../src/kube/controllers/certificates/api-server-hosts.ts'
import { ApiCertificateAuthority } from '../../../../src/kube/pki/api-certificate-authority.ts'
import {
  podRequestCleaner,
  requestCleaner,
} from '../../../../src/kube/controllers/certificates/cleaner.ts'
import { keepRevocations } from '../../../../src/machines/certificates/kept-revocations.ts'
import { promptly } from '../../../harness/until.ts'
import { startSecure } from '../../control-plane/secure-control-plane.ts'
import { actionsOf, ago, NOW, planOf, stored } from '../plan-fixtures.ts'

type Csr = certificates.CertificateSigningRequest
const Csr = certificates.CertificateSigningRequest

const rig = await startSecure(t, ['api.example.test', '*.lb.example.test', '203.0.113.1'])
const { admin } = rig
const keys = await pki.newKeys()
const key = await pki.keyText(keys)
const CLIENT = ['digital signature', 'client auth']
const SERVER = ['digital signature', 'server auth']
let count = 0

interface CsrSubjectOptions {
  readonly name: string
  readonly groups?: readonly string[]
  readonly hosts?: readonly string[]
  readonly isCa?: boolean
}

async function requestOf({
  name,
  groups = [],
  hosts = [],
  isCa,
}: CsrSubjectOptions): Promise<string> {
  const extensions: x509.Extension[] = isCa ? [new x509.BasicConstraintsExtension(true)] : []
  if (hosts.length > 0) {
    extensions.push(new x509.SubjectAlternativeNameExtension(hosts.map(pki.alternativeName)))
  }
  const subject = new x509.Name([
    ...groups.map((group) => ({ O: [{ utf8String: group }] })),
    { CN: [name] },
  ])
  const request = await x509.Pkcs10CertificateRequestGenerator.create(
    { name: subject, keys, signingAlgorithm: pki.algorithm, extensions },
    webcrypto,
  )
  return btoa(request.toString('pem'))
}

async function ask(
  client: KubeClient,
  subjectOptions: CsrSubjectOptions,
  spec: Partial<Csr['spec']> = {},
): Promise<Csr> {
  return client.create(Csr, {
    metadata: { name: `csr-${++count}` },
    spec: {
      request: await requestOf(subjectOptions),
      signerName: SIGNERS.client,
      usages: CLIENT,
      ...spec,
    },
  })
}

function approved(csr: Csr): Csr {
  return withVerdict(csr, { type: 'Approved', reason: 'Test', message: '' }, Date.now())
}

/** The certificate, or the reason why there is none. */
function outcome({ metadata }: Csr): Promise<string> {
  return promptly(`${metadata.name} is settled`, async () => {
    const csr = await admin.get(Csr, metadata)
    const refusal = csr && verdictOf(csr, 'Denied', 'Failed')
    if (refusal !== undefined || csr?.status.certificate) {
      return refusal?.message ?? atob(csr?.status.certificate ?? '')
    }
    const fieldSelector = `involvedObject.name=${metadata.name}`
    return (await admin.list(core.Event, { fieldSelector })).items[0]?.message
  })
}

async function signed(
  subjectOptions: CsrSubjectOptions,
  spec: Partial<Csr['spec']> = {},
): Promise<string> {
  return outcome(
    await admin.update(Csr, approved(await ask(admin, subjectOptions, spec)), 'approval'),
  )
}

async function whoIs(client: KubeClient): Promise<unknown> {
  const review = await client.api.call(
    'POST',
    '/apis/authentication.k8s.io/v1/selfsubjectreviews',
    {},
  )
  const { username, groups } = partOf(partOf(review, 'status'), 'userInfo')
  return [username, groups].flat()
}

function node(name: string): CsrSubjectOptions {
  return { name: `system:node:${name}`, groups: ['system:nodes'] }
}

async function tokenClient(id: string, fields: object = {}): Promise<KubeClient> {
  const secret = '0123456789abcdef'
  await admin.create(core.Secret, {
    metadata: { namespace: 'kube-system', name: `bootstrap-token-${id}` },
    type: BOOTSTRAP_TOKEN_TYPE,
    stringData: {
      'token-id': id,
      'token-secret': secret,
      'usage-bootstrap-authentication': 'true',
      ...fields,
    },
  })
  return rig.client({ authorization: `Bearer ${id}.${secret}` })
}

await test('CertificateSigningRequests and ServiceAccounts support all API verbs', async (t) => {
  const spec = { request: await requestOf({ name: 'a' }), signerName: 'e.test/a', usages: CLIENT }
  for (const resource of [Csr, core.ServiceAccount] as const) {
    const kind = resource as typeof core.ServiceAccount
    const rest = resource === Csr ? { spec } : {}
    const namespace = resource.isNamespaced ? 'default' : undefined
    const selection = { namespace, labelSelector: 'verbs' }
    const make = (name: string) =>
      admin.create(kind, { metadata: { namespace, name, labels: { verbs: 'all' } }, ...rest })
    const { metadata: at } = await make('one')
    await make('two')
    const { items, resourceVersion } = await admin.list(kind, selection)
    t.equal(items.length, 2)
    const patched = await admin.patch(kind, at, { metadata: { annotations: { a: '1' } } })
    const metadata = { ...patched.metadata, annotations: { a: '2' } }
    await admin.update(kind, { ...patched, metadata })
    t.same((await admin.get(kind, at))?.metadata.annotations, { a: '2' })
    await admin.delete(kind, at)
    await admin.api.call('DELETE', collectionPath(kind, selection))
    const seen: string[] = []
    const signal = new AbortController().signal
    for await (const { type } of admin.watch(kind, { ...selection, resourceVersion }, signal)) {
      if (seen.push(type) === 4) break
    }
    t.same(seen, ['MODIFIED', 'MODIFIED', 'DELETED', 'DELETED'], resource.kind)
  }

  const csr = await ask(admin, { name: 'a' }, { signerName: 'e.test/a' })
  const { metadata: at } = csr
  const path = `${collectionPath(Csr, {})}/${at.name}`
  await admin.patch(Csr, at, { status: approved(csr).status }, { subresource: 'approval' })
  const shown = await admin.api.call('GET', `${path}/approval`)
  t.match(valueAt(shown, 'status.conditions'), [{ type: 'Approved' }])
  const certificate = btoa(rig.authority.cert)
  await admin.patch(Csr, at, { status: { certificate } }, { subresource: 'status' })
  const { status } = await admin.api.call('GET', `${path}/status`)
  t.match(status, { certificate, conditions: [{ type: 'Approved' }] })
})

await test('the signer issues only what the signerName allows for a CSR, and never a CA', async (t) => {
  const subjectOptions = { name: 'ann', groups: ['dev', 'ops'], isCa: true }
  const cert = await signed(subjectOptions, { expirationSeconds: 3600 })
  t.same(await whoIs(rig.client({ cert, key })), ['ann', 'dev', 'ops', 'system:authenticated'])
  const parsed = new X509Certificate(cert)
  t.equal(parsed.ca, false)
  t.same(parsed.keyUsage, ['1.3.6.1.5.5.7.3.2'], 'for clients only')
  t.equal(Date.parse(parsed.validTo) - Date.parse(parsed.validFrom), 3_900_000, 'backdated by 5m')
  const long = new X509Certificate(await signed(subjectOptions, { expirationSeconds: 2 ** 31 - 1 }))
  t.ok(Date.parse(long.validTo) <= Date.now() + 365 * 86_400_000)

  const encoded = `#0c0e${Buffer.from('system:masters').toString('hex')}`
  const literal = await signed({ name: 'bob', groups: [encoded, 'system:m\\asters'] })
  const groups = [encoded, 'system:m\\asters', 'system:authenticated']
  t.same(await whoIs(rig.client({ cert: literal, key })), ['bob', ...groups], 'nothing is decoded')

  const { nodeClient, nodeServing } = SIGNERS
  const failures: readonly (readonly [CsrSubjectOptions, Partial<Csr['spec']>, RegExp])[] = [
    [subjectOptions, { usages: [...CLIENT, 'cert sign'] }, /invalid usage .*: cert sign/],
    [subjectOptions, { usages: [...CLIENT, 'server auth'] }, /invalid usage .*: server auth/],
    [subjectOptions, { usages: SERVER }, /missing required usage/],
    [{ name: 'a', groups: ['system:masters\0'] }, {}, /control character/],
    [
      { ...node('a'), groups: ['system:nodes', 'system:masters'] },
      { signerName: nodeClient },
      /organiz/,
    ],
    [{ ...node('a'), name: 'admin' }, { signerName: nodeClient }, /common name/],
    [{ ...node('a'), hosts: ['a'] }, { signerName: nodeClient }, /DNS subjectAltNames/],
    [{ ...node('a'), hosts: ['a'] }, { signerName: nodeServing }, /usages did not match/],
    [node('a'), { signerName: nodeServing, usages: SERVER }, /subjectAltName is required/],
  ]
  for (const [one, spec, why] of failures) t.match(await signed(one, spec), why)
})

await test('a service account cannot escalate its privileges through a CSR', async (t) => {
  const at = { namespace: 'default', name: 'app' }
  await admin.create(core.ServiceAccount, { metadata: at })
  const made = await admin.api.call(
    'POST',
    '/api/v1/namespaces/default/serviceaccounts/app/token',
    { spec: {} },
  )
  const app = rig.client({ authorization: `Bearer ${valueAt(made, 'status.token') as string}` })
  await t.rejects(ask(app, { name: 'a' }), { code: 'Forbidden' }, 'by default it cannot even ask')

  const apiGroups = ['certificates.k8s.io']
  const resources = ['', '/approval', '/status'].map((part) => Csr.plural + part)
  const own = { apiGroups, resources: ['signers'], resourceNames: ['e.test/*'] }
  const rules = [
    { apiGroups, resources, verbs: ['*'] },
    { ...own, verbs: ['approve', 'sign'] },
  ]
  await admin.create(ClusterRole, { metadata: { name: 'app' }, rules })
  await admin.create(ClusterRoleBinding, {
    metadata: { name: 'app' },
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'app' },
    subjects: [{ kind: 'ServiceAccount', ...at }],
  })
  const masters = ask(app, { name: 'a', groups: ['dev', 'system:masters'] })
  await t.rejects(masters, { status: 403, message: /with system:masters group is not allowed/ })
  const forged = { username: 'system:node:n', groups: ['system:nodes'] }
  const asNode = await ask(app, node('n'), { signerName: SIGNERS.nodeClient, ...forged })
  t.equal(asNode.spec.username, 'system:serviceaccount:default:app')
  t.notOk(asNode.spec.groups?.includes('system:nodes'))

  const csr = await ask(app, { name: 'system:kube-controller-manager' })
  await t.rejects(app.update(Csr, approved(csr), 'approval'), {
    message: /not permitted to approve/,
  })
  const certified = { ...csr, status: { certificate: btoa(rig.authority.cert) } }
  await t.rejects(app.update(Csr, certified, 'status'), { message: /not permitted to sign/ })
  t.same((await app.update(Csr, approved(csr), 'status')).status, {}, 'status drops an approval')
  t.same((await app.update(Csr, approved(csr))).status, {}, 'and so does the object itself')
  const reborn = await app.create(Csr, { ...approved(csr), metadata: { name: 'reborn' } })
  t.same(reborn.status, {}, 'and a create')

  const foreign = await ask(app, { name: 'a' }, { signerName: 'e.test/a' })
  const decided = await app.update(Csr, approved(foreign), 'approval')
  const moved = { ...decided, spec: { ...decided.spec, signerName: SIGNERS.client } }
  for (const subresource of ['', 'approval', 'status']) {
    const { spec } = await app.update(Csr, moved, subresource)
    t.equal(spec.signerName, 'e.test/a', 'an approved request keeps its signer')
  }
  await signed({ name: 'later' })
  for (const { metadata } of [asNode, csr]) t.same((await admin.get(Csr, metadata))?.status, {})
})

await test('a bootstrap token authenticates only while its Secret is valid and exists', async (t) => {
  const extra = { 'auth-extra-groups': 'system:bootstrappers:a', 'usage-bootstrap-signing': 'true' }
  const good = await tokenClient('good00', extra)
  const groups = ['system:bootstrappers', 'system:bootstrappers:a', 'system:authenticated']
  t.same(await whoIs(good), ['system:bootstrap:good00', ...groups])
  const refused = [
    rig.client({ authorization: 'Bearer good00.0123456789abcdee' }),
    rig.client({ authorization: 'Bearer none00.0123456789abcdef' }),
    await tokenClient('group0', { 'auth-extra-groups': 'system:masters' }),
    await tokenClient('usage0', { 'usage-bootstrap-authentication': 'false' }),
    await tokenClient('other0', { 'token-id': 'good00' }),
    await tokenClient('past00', { expiration: '2020-01-01T00:00:00Z' }),
    await tokenClient('soon00', { expiration: '9999' }),
  ]
  for (const client of refused) await t.rejects(whoIs(client), { code: 'Unauthorized' })
  const past = { namespace: 'kube-system', name: 'bootstrap-token-past00' }
  await promptly('the expired token is deleted', async () => !(await admin.get(core.Secret, past)))

  await allowJoins(admin, 'text')
  const jws = await promptly('cluster-info is signed', async () => {
    return (await rig.client({}).get(core.ConfigMap, CLUSTER_INFO))?.data?.['jws-kubeconfig-good00']
  })
  const [header = '', , signature = ''] = jws.split('.')
  const whole = { protected: header, payload: Buffer.from('text').toString('base64url'), signature }
  await t.resolves(flattenedVerify(whole, Buffer.from('0123456789abcdef')))
  await admin.delete(core.Secret, { ...past, name: 'bootstrap-token-good00' })
  await t.rejects(whoIs(good), { code: 'Unauthorized' })
})

await test('a join token gets certificates only for new node names, and a node only for its own', async (t) => {
  const token = await tokenClient('joins0', { 'auth-extra-groups': 'system:bootstrappers:keelson' })
  const spec = { signerName: SIGNERS.nodeClient }
  const one = rig.client({ cert: await outcome(await ask(token, node('one'), spec)), key })
  t.same(await whoIs(one), ['system:node:one', 'system:nodes', 'system:authenticated'])
  await one.create(core.Node, { metadata: { name: 'one' } })
  t.equal(await outcome(await ask(token, node('one'), spec)), 'a Node named one already exists')
  await t.rejects(ask(one, node('two'), spec), { code: 'Forbidden' })
  t.match(await outcome(await ask(one, node('one'), spec)), /BEGIN CERTIFICATE/)
})

await test('a join token bound to a node name gets no certificate for another name', async (t) => {
  const parts = { id: 'bound0', secret: '0123456789abcdef' }
  const unset = { expiration: undefined, description: undefined, sealedKeys: undefined }
  await storeToken(admin, { ...parts, ...unset, nodeName: 'db.example' })
  const token = rig.client({ authorization: `Bearer ${parts.id}.${parts.secret}` })
  const spec = { signerName: SIGNERS.nodeClient }
  const refusal = 'the token admits only the node db.example, not web'
  t.equal(await outcome(await ask(token, node('web'), spec)), refusal)
  t.match(await outcome(await ask(token, node('db.example'), spec)), /BEGIN CERTIFICATE/)
})

await test('deleting a Node revokes its certificate, unless the machine is a store member', async (t) => {
  const token = await tokenClient('joins1', { 'auth-extra-groups': 'system:bootstrappers:keelson' })
  const enrol = async (name: string) => {
    const asked = await ask(token, node(name), { signerName: SIGNERS.nodeClient })
    return rig.client({ cert: await outcome(asked), key })
  }
  const annotations = { 'keelson.io/certificates': '{}' }
  const labels = { 'node-role.kubernetes.io/control-plane': '' }
  const [plain, member] = [await enrol('plain'), await enrol('member')]
  await admin.create(core.Node, { metadata: { name: 'member', annotations, labels } })
  await admin.create(core.Node, { metadata: { name: 'plain', annotations } })
  const hidden = { metadata: { annotations: null } }
  await t.rejects(plain.patch(core.Node, { name: 'plain' }, hidden), /not allowed to remove/)
  // Once this is signed, the controllers have seen both Nodes.
  await enrol('later')
  await admin.delete(core.Node, { name: 'member' })
  await admin.delete(core.Node, { name: 'plain' })
  const isRefused = (client: KubeClient) =>
    whoIs(client).then(
      () => false,
      (error) => hasStatus(error, 401),
    )
  await promptly('its certificate is refused', () => isRefused(plain))
  t.notOk(await isRefused(member), "a member's store needs its certificates")
  t.notOk(await isRefused(await enrol('plain')), 'a new token lets the machine in again')
})

await test('a member re-adds certificate revocations that a store restore has lost', async (t) => {
  const dir = t.testdir()
  const revoke = (name: string) =>
    storeRevocation(admin, { kind: 'user', name, time: revocationTime() })
  const stored = () => admin.get(core.ConfigMap, REVOCATIONS)
  const keep = async (watched = stored()) => keepRevocations(dir, await watched, async () => admin)
  const isRevoked = async (name: string) => JSON.stringify((await stored())?.data).includes(name)
  const forget = async (name: string) => {
    const [entry] = entryOf({ kind: 'user', name, time: '' })
    await admin.patch(core.ConfigMap, REVOCATIONS, { data: { [entry]: null } })
  }
  await revoke('ann')
  const earlier = await stored()
  await revoke('bob')
  await keep()
  await forget('bob')
  await keep(Promise.resolve(earlier))
  t.notOk(await isRevoked('bob'), 'neither an undo nor a watch that lags is a restore')

  // The store is now as if it had been restored from a backup that is older than the member's file.
  const file = join(dir, 'revocations.json')
  const kept = JSON.parse(readFileSync(file, 'utf8'))
  await forget('ann')
  writeFileSync(file, JSON.stringify({ ...kept, revision: kept.revision + 1000 }))
  await keep()
  t.ok(await isRevoked('ann'))
  await admin.delete(core.ConfigMap, REVOCATIONS)
  await keep()
  t.ok(await isRevoked('ann'), 'also if the backup had no revocation at all')
})

await test("a node gets a serving certificate for its own addresses, never an API server's", async (t) => {
  const ips = ['203.0.113.7', '203.0.113.1', '::ffff:cb00:7101', '10.0.0.1', '127.0.0.2']
  const addresses = [...ips, 'other'].map((address) => ({ type: 'ExternalIP', address }) as const)
  const serving = async (name: string, hosts: string[], other?: KubeClient): Promise<string> => {
    const client = other ?? rig.client(await rig.authority.issue(node(name)))
    const spec = { signerName: SIGNERS.nodeServing, usages: SERVER }
    return outcome(await ask(client, { ...node(name), hosts }, spec))
  }
  await admin.create(core.Node, { metadata: { name: 'w' }, status: { addresses } })
  await signed({ name: 'later' })
  const cert = new X509Certificate(await serving('w', ['w', '203.0.113.7']))
  t.equal(cert.subjectAltName, 'DNS:w, IP Address:203.0.113.7')
  t.same(cert.keyUsage, ['1.3.6.1.5.5.7.3.1'], 'for servers only')
  t.match(await serving('w', ['w'], admin), /the requester is not system:node:w/)
  for (const host of ['203.0.113.8', 'other', 'kubernetes.default.svc']) {
    t.match(await serving('w', ['w', host]), /is not the name or an address of the node/, host)
  }
  for (const ip of ips.slice(1)) t.match(await serving('w', [ip]), /an API server or a Service/, ip)
  const names = ['api.example.test', 'a.lb.example.test', 'kubernetes', 'hook.default.svc']
  for (const name of names) await admin.create(core.Node, { metadata: { name } })
  await signed({ name: 'later' })
  for (const name of names) t.match(await serving(name, [name]), /an API server or a Service/, name)
})

await test("a node's serving certificate that covers a later API server's address is reported", async (t) => {
  const name = 'early.late.test'
  const hosts = ['203.0.113.20']
  const addresses = hosts.map((address) => ({ type: 'InternalIP', address }) as const)
  const early = await admin.create(core.Node, { metadata: { name }, status: { addresses } })
  await signed({ name: 'later' })
  const client = rig.client(await rig.authority.issue(node(name)))
  const serving = { signerName: SIGNERS.nodeServing, usages: SERVER }
  const asked = await ask(client, { ...node(name), hosts: [name, ...hosts] }, serving)
  const expiry = Date.parse(new X509Certificate(await outcome(asked)).validTo)
  const requests = [(await admin.get(Csr, asked.metadata)) ?? asked]
  t.equal(planOf(requestCleaner, requests).wakeAt, expiry, 'its request stays as the record')
  await t.rejects(client.delete(Csr, asked.metadata), { code: 'Forbidden' })
  const ownerReferences = [{ apiVersion: 'v1', kind: 'Node', name, uid: early.metadata.uid }]
  const owned = { metadata: { name: 'owned', ownerReferences }, spec: asked.spec }
  t.match(await outcome(await client.create(Csr, owned)), /has an owner/)

  const warned = [{ code: 'NodeCertifiedAsApiServer', subject: { name }, remedy: /rotate/ }]
  t.same(await checkServingCertificates(admin), [])
  t.match(await checkServingCertificates(admin, { name: 'new', hosts }), warned, 'at a join')
  t.same(await checkServingCertificates(admin, { name, hosts }), [], 'but not at its own')
  await admin.patch(core.ConfigMap, HOSTS_AT, { data: { later: hosts.join() } })
  await admin.delete(core.Node, { name })
  t.match(await checkServingCertificates(admin), warned, 'also after its Node is gone')
  t.match(await checkServingCertificates(rig.client({})), [{ code: 'NotChecked' }])

  const facts = { requests, hosts, members: [], ca: rig.authority.cert, now: Date.now() }
  const judge = (change: object) => judgeServingCertificates({ ...facts, ...change })
  const namesake = { metadata: { name, creationTimestamp: '2999-01-01T00:00:00Z' } }
  const successor = (await ApiCertificateAuthority.open(t.testdir())).cert
  t.match(judge({ members: [namesake] }), warned, 'a later member of its name is another machine')
  t.match(judge({ hosts: ['*.late.test'] }), warned)
  t.match(judge({ ca: `${successor}\n${facts.ca}` }), warned, 'during a rotation')
  t.same(judge({ ca: successor }), [], 'but not after it')
  t.same(judge({ now: expiry + 1 }), [])
})

await test('an issued, denied or failed CSR is deleted after an hour, and others after a day', async (t) => {
  const certificate = btoa(rig.authority.cert)
  const hoursLeft = (type: string | undefined, seconds: number, more: object = {}): unknown => {
    const conditions = type ? [{ type, status: 'True', lastUpdateTime: ago(seconds) }] : []
    const metadata = { name: 'a', creationTimestamp: ago(type ? 90_000 : seconds) }
    const plan = planOf(requestCleaner, [
      stored(Csr, {
        metadata,
        spec: { signerName: SIGNERS.client },
        status: { conditions, ...more },
      }),
    ])
    return actionsOf(plan)[0] ?? (Number(plan.wakeAt) - NOW) / 3_600_000
  }
  const deleted = 'delete certificatesigningrequests a'
  t.same([hoursLeft(undefined, 3600), hoursLeft(undefined, 86_400)], [23, deleted])
  t.same([hoursLeft('Denied', 1800), hoursLeft('Failed', 3600)], [0.5, deleted])
  t.same([hoursLeft('Approved', 3600), hoursLeft('Approved', 3600, { certificate })], [23, deleted])
})

void test('a PodCertificateRequest is deleted after 15 minutes', async (t) => {
  const planAt = (seconds: number) => {
    const metadata = { namespace: 'default', name: 'a', creationTimestamp: ago(seconds) }
    return planOf(podRequestCleaner, [stored(certificates.PodCertificateRequest, { metadata })])
  }
  t.equal(planAt(600).wakeAt, NOW + 300_000)
  t.match(actionsOf(planAt(900)), [/^delete podcertificaterequests /])
})
