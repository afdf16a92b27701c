import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t, { test } from 'tap'
import { seededRandom, SILENT_LOG, type Clock } from '../../../src/base/index.ts'
import { followApiServers } from '../../../src/machines/agent/api-servers.ts'
import { caHashOf, clusterInfoText, discoverCa } from '../../../src/machines/layout/discovery.ts'
import { enrol } from '../../../src/machines/init-and-join/enrol.ts'
import { createKeys } from '../../../src/machines/init-and-join/init.ts'
import { fetchBundle, unpackBundle } from '../../../src/machines/process/key-bundle.ts'
import { readPair } from '../../../src/machines/layout/machine-dir.ts'
import { expiryOf, keepCertificate } from '../../../src/machines/certificates/renewal.ts'
import { requestCertificate } from '../../../src/machines/certificates/signing-request.ts'
import { allowJoins } from '../../../src/machines/init-and-join/token-objects.ts'
import { Secret } from '../../../src/kube/api/generated/core.ts'
import { EndpointSlice } from '../../../src/kube/api/generated/discovery.ts'
import { ApiCertificateAuthority } from '../../../src/kube/pki/api-certificate-authority.ts'
import { kubeconfigText } from '../../../src/kube/control-plane/kubeconfig-text.ts'
import { ApiListener } from '../../../src/kube/control-plane/api-listener.ts'
import { realClock } from '../../../src/os/index.ts'
import { startKeelson, temporaryDir } from '../../harness/processes.ts'
import { promptly } from '../../harness/until.ts'
import { startWorld, worldOf } from '../../harness/api/world.ts'
import { startSecure } from '../../kube/control-plane/secure-control-plane.ts'

const DAY_MS = 86_400_000
const first = temporaryDir(t)
const rig = await startSecure(t, [], join(first, 'keys'))
const { url, admin } = rig
const ca = `${rig.authority.cert}\n`
const hash = caHashOf(ca)
const subject = { name: 'admin', groups: ['system:masters'] }
writeFileSync(join(first, 'admin.kubeconfig'), await kubeconfigText(rig.keysDir, url, subject))

interface Created {
  readonly command: string
  readonly id: string
  readonly token: string
  readonly certificateKey: string
}

/** The output of a command, after its exit status if that is not 0. */
async function keelson(...args: string[]): Promise<string> {
  const program = startKeelson(t, [...args, `--data-dir=${first}`])
  const { code } = await program.exited
  return code === 0 ? program.stdout : `${code} ${program.stderr}`
}

async function create(...flags: string[]): Promise<Created> {
  const args = ['token', 'create', '--output=json', `--server=${url}`, ...flags]
  return JSON.parse(await keelson(...args)) as Created
}

function newcomer(name: string): { dir: string; name: string; ip: string } {
  return { dir: temporaryDir(t), name, ip: '203.0.113.9' }
}

await test('a joining node trusts a CA only if its hash matches and it signed the server', async (t) => {
  await t.rejects(discoverCa(url, hash), /publishes no CA; run keelson token create/)
  const { cert: foreign } = await ApiCertificateAuthority.open(temporaryDir(t))
  await allowJoins(admin, clusterInfoText(url, `${foreign}\n${ca}`))
  t.equal(await discoverCa(url, hash), ca, 'other certificates are left out')
  await t.rejects(discoverCa(url, `sha256:${'0'.repeat(64)}`), /does not match --ca-hash/)
  await t.rejects(discoverCa(url, caHashOf(foreign)), /certificate/)
  const closed = await ApiListener.listen('https://127.0.0.1:0')
  closed.close()
  await t.rejects(discoverCa(closed.url, hash), /cannot reach the API server at .*ECONNREFUSED/)
})

await test('a join token enrols nodes with unused names until it is deleted', async (t) => {
  const { command, id, token } = await create('--description=rack 1')
  t.equal(command, `keelson join ${url} --token ${token} --ca-hash ${hash}`)
  t.match(await keelson('token', 'list'), new RegExp(`^${id}, 2\\S+Z, node, rack 1\n$`))
  const invitation = { url, ca, token }
  const twins = [newcomer('twin'), newcomer('twin')]
  const results = await Promise.allSettled(twins.map((twin) => enrol(twin, invitation)))
  t.same(results.map(({ status }) => status).toSorted(), ['fulfilled', 'rejected'])
  const files = twins.map(({ dir }) => join(dir, 'node-client.pem')).filter(existsSync)
  t.same(
    files.map((file) => statSync(file).mode & 0o777),
    [0o600],
  )
  await t.rejects(enrol(newcomer('twin'), invitation), /the name twin is taken/)

  t.equal(await keelson('token', 'remove', token), `deleted the token ${id}\n`)
  await t.rejects(enrol(newcomer('late'), invitation), /has expired, was deleted, or is mistyped/)
  t.match(await keelson('token', 'remove', id), /^1 Using .*\n.*there is no token/)
})

await test("only a control-plane token and its certificate key fetch the cluster's keys", async (t) => {
  const refused = await keelson('token', 'create', '--control-plane', `--server=${url}`)
  t.match(refused, /^1 Using .*\n.*only a cluster that keelson init has started/)
  await createKeys(first)
  const member = { name: 'a', ip: '203.0.113.1', serverFlags: ['--tls-san=a'], peers: [] }
  writeFileSync(join(first, 'member.json'), JSON.stringify({ ...member, isLearner: false }))
  const [plain, { id, token, certificateKey: key }] = await Promise.all([
    create(),
    create('--control-plane'),
  ])
  const bundle = await fetchBundle({ url, ca, token }, key)
  t.same(bundle.serverFlags, member.serverFlags)
  const second = temporaryDir(t)
  await unpackBundle(second, bundle)
  for (const path of ['keys/ca.key', 'keys/sa.key', 'keys/front-proxy/ca.key']) {
    t.equal(readFileSync(join(second, path), 'utf8'), readFileSync(join(first, path), 'utf8'))
  }
  const at = { namespace: 'kube-system', name: `keelson-keys-${id}` }
  t.notMatch(atob((await admin.get(Secret, at))?.data?.['keys'] ?? 'ca.key'), /ca\.key/)
  await t.rejects(fetchBundle({ url, ca, token }, '0'.repeat(64)), /does not decrypt/)
  await t.rejects(fetchBundle({ url, ca, token: plain.token }, key), /only as a node/)
  const asPlain = rig.client({ authorization: `Bearer ${plain.token}` })
  await t.rejects(asPlain.get(Secret, at), { code: 'Forbidden' })

  const expired = { stringData: { expiration: '2020-01-01T00:00:00Z' } }
  await admin.patch(Secret, { ...at, name: `bootstrap-token-${id}` }, expired)
  await t.rejects(fetchBundle({ url, ca, token }, key), /has expired/)
  await promptly('the keys go with the token', async () => !(await admin.get(Secret, at)))
})

await test('keelson join and token create report bad input without echoing the token', async (t) => {
  const line = ['join', url, `--ca-hash=${hash}`]
  const [token, key, loopback] = await Promise.all([
    keelson(...line, '--token=abcdef.0123456789abcde'),
    keelson(...line, '--token=abcdef.0123456789abcdef', '--control-plane'),
    keelson('token', 'create'),
  ])
  t.equal(token, '2 keelson join: --token must have the form abcdef.0123456789abcdef\n')
  t.match(key, /^2 .*needs the --certificate-key/)
  t.match(loopback, /^1 Using .*\n.*other machines cannot reach/)
})

await test('a node renews its certificate before it expires, and retries on failure', async (t) => {
  const file = join(temporaryDir(t), 'node-client.pem')
  const old = await rig.authority.issue({ name: 'system:node:twin', groups: ['system:nodes'] })
  const world = worldOf(t, rig.client(old).api)
  // Time passes only while the loop sleeps.
  let time = Date.now()
  const after: Clock['after'] = (ms, fire) => {
    time += ms
    queueMicrotask(fire)
    return { cancel: () => {} }
  }
  const clock = { ...realClock, wallTime: () => time, after }
  const done = new AbortController()
  const daysLeft: number[] = []
  void keepCertificate(
    { clock, random: seededRandom(1), log: SILENT_LOG, signal: done.signal },
    {
      file,
      current: old,
      obtain: async () => {
        if (daysLeft.push((expiryOf(old) - time) / DAY_MS) < 3) throw new Error('unreachable')
        return requestCertificate(world, 'twin', []).catch((error: unknown) => {
          done.abort()
          throw error
        })
      },
      use: () => done.abort(),
    },
  )
  await once(done.signal, 'abort')
  t.ok(daysLeft.length === 3 && daysLeft.every((days) => days > 36 && days < 110), daysLeft.join())
  const renewed = await readPair(file)
  t.not(renewed?.key.trim(), old.key.trim())
  t.equal(new X509Certificate(renewed?.cert ?? '').subject, 'O=system:nodes\nCN=system:node:twin')
  await t.resolves(rig.client(renewed ?? {}).api.call('GET', '/api/v1/nodes/twin'))
})

await test('the node agent saves the API server endpoints and reads them at its next start', async (t) => {
  const file = join(temporaryDir(t), 'api-servers')
  const { client } = await startWorld(t)
  const seen: string[] = []
  followApiServers(worldOf(t, client.api), file, (origins) => seen.push(origins.join()))
  const labels = { 'kubernetes.io/service-name': 'kubernetes' }
  await client.create(EndpointSlice, {
    metadata: { namespace: 'default', name: 'kubernetes', labels },
    addressType: 'IPv4',
    endpoints: [{ addresses: ['203.0.113.2'] }, { addresses: ['203.0.113.1'] }],
    ports: [{ name: 'https', port: 6443 }],
  })
  await promptly('the list is saved', () => existsSync(file))
  followApiServers(worldOf(t, client.api), file, (origins) => seen.push(origins.join()))
  const both = 'https://203.0.113.1:6443,https://203.0.113.2:6443'
  t.same(seen, ['', both, both])
})

await test('revoking an admin kubeconfig warns that other admin certificates stay valid', async (t) => {
  const warningsFor = async (name: string): Promise<string> => {
    const file = join(temporaryDir(t), 'copy')
    writeFileSync(file, await kubeconfigText(rig.keysDir, url, { ...subject, name }))
    const own = `--kubeconfig=${join(first, 'admin.kubeconfig')}`
    const program = startKeelson(t, ['certificate', 'revoke', file, own])
    t.equal((await program.exited).code, 0)
    return program.stderr
  }
  t.match(await warningsFor('admin'), 'keelson certificate revoke --user admin')
  t.notMatch(await warningsFor('ann'), 'warning')
})
