// What a script learns from the exit status of `keelson status` about members of `keelson server`.
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test, type Test } from 'tap'
import { unlessThrown } from '../../../src/base/index.ts'
import { makeCertificates } from '../../harness/certificates.ts'
import { startKeelson, temporaryDir } from '../../harness/processes.ts'
import { keelson } from '../../harness/run-keelson.ts'
import { addressFlags, freeAddresses } from '../../harness/store/address.ts'
import { startStore } from '../../harness/store/test-store.ts'
import { until } from '../../harness/until.ts'
import { present } from '../../harness/values.ts'
import { embedIn } from '../embed/embedding.ts'
import type { HealthFinding } from '../../../src/base/health/finding.ts'

/** Waits until the status has this exit code and exactly these codes that are not notes. */
async function statusIs(t: Test, flags: string, exitCode: number, ...codes: string[]) {
  let seen = ''
  const check = async () => {
    const line = `status -w json --command-timeout=3s ${flags}`
    const { code, out } = await keelson(t, line.split(' '))
    const findings: HealthFinding[] = out === '' ? [] : JSON.parse(out).findings
    const found = findings
      .filter(({ level, check }) => level !== 'ok' && check !== 'load' && check !== 'proofs')
      .map((finding) => finding.code)
    seen = [code, ...new Set(found)].join()
    return seen === [exitCode, ...codes].join()
  }
  await until(() => `status ${flags} has ${exitCode},${codes.join()} and not ${seen}`, check)
  t.pass(`${exitCode} ${codes.join()}`)
}

void test('one endpoint is enough to notice another member', async (t) => {
  const store = await startStore(t, 3)
  const one = `--endpoints=${store.member(0).url}`
  await statusIs(t, `${one} --strict`, 0)
  const id = (await store.status(2)).header?.memberId.toString(16)
  await store.member(2).end('SIGKILL')
  await statusIs(t, one, 1, 'MemberSilent', 'QuorumAtRisk')
  await statusIs(t, `${one} --cluster`, 1, 'MemberSilent', 'QuorumAtRisk')

  for (const line of ['user add root:pw', 'user grant-role root root', 'auth enable']) {
    t.match(await keelson(t, [...line.split(' '), one]), { code: 0 })
  }
  await statusIs(t, one, 1, 'StoreRefuses')
  const root = `${one} --user=root:pw`
  await store.start()
  await statusIs(t, root, 0)

  await until('a member is removed', async () => {
    return (await keelson(t, `member remove ${id} ${root}`.split(' '))).code === 0
  })
  await statusIs(t, root, 0, 'NoSpareMember')
  await statusIs(t, `${root} --strict`, 1, 'NoSpareMember')
  t.match(await keelson(t, `auth disable ${root}`.split(' ')), { code: 0 })
  await store.member(1).end('SIGKILL')
  await statusIs(t, one, 1, 'MemberWithoutLeader', 'MemberSilent', 'QuorumLost')
  await store.member(0).end('SIGKILL')
  await statusIs(t, one, 1, 'MemberSilent')
})

void test('a member whose directory is deleted leaves the store to the others', async (t) => {
  const store = await startStore(t, 3)
  await store.leader()
  rmSync(store.member(2).dataDir, { recursive: true })
  await statusIs(t, `--endpoints=${store.member(0).url}`, 1, 'MemberSilent', 'QuorumAtRisk')
})

void test('a lone member whose directory is deleted takes no write, and gives a snapshot', async (t) => {
  const store = await startStore(t, 1)
  const one = `--endpoints=${store.member(0).url}`
  await store.put(await store.leader(), 'key', 'value')
  rmSync(store.member(0).dataDir, { recursive: true })
  await statusIs(t, one, 1, 'DiskDamaged')
  t.match(await keelson(t, ['put', 'key', 'lost', one]), { code: 1, err: /corrupt/ })

  const file = join(temporaryDir(t), 'snapshot')
  t.match(await keelson(t, ['snapshot', 'save', file, one]), { code: 0 })
  const { out } = await keelson(t, ['snapshot', 'status', file, '-w', 'json'])
  t.match(JSON.parse(out), { revision: 2 })
})

void test('embedded members without a client port count, and so do their backups', async (t) => {
  const addresses = await freeAddresses(['a', 'b', 'c'])
  const cluster = Object.fromEntries(addresses.map(({ name, peer }) => [name, peer]))
  const place = join(temporaryDir(t), 'place')
  const socket = `unix://${temporaryDir(t)}/a.sock`
  const stores = await Promise.all(
    addresses.map(({ name }) =>
      embedIn(t, {
        dataDir: temporaryDir(t),
        name,
        cluster,
        flags: { 'backup-to': place, 'backup-schedule': '3s' },
        ...(name === 'a' && { clientUrl: socket }),
      }),
    ),
  )
  const [first, , last] = stores
  const { isLeader } = await present(first).status(present(first).endpoints.join())
  const portless = (await first?.members())?.find(({ name }) => name === 'b')
  if (isLeader) await first?.moveLeader(first.endpoints.join(), present(portless).id)
  const flags = `--endpoints=${socket} --cluster`
  await statusIs(t, flags, 0)
  await until('the place is a file', () => {
    rmSync(place, { recursive: true, force: true, maxRetries: 3 })
    return unlessThrown(() => (writeFileSync(place, ''), true))
  })
  await statusIs(t, flags, 1, 'BackupFailed')
  rmSync(place)
  await statusIs(t, flags, 0)
  await last?.close()
  await statusIs(t, flags, 1, 'MemberSilent', 'QuorumAtRisk')
})

void test('a dead member is noticed if all advertise one address', async (t) => {
  const addresses = await freeAddresses(['a', 'b', 'c'])
  const shared = present(addresses[0]).url
  const members = addresses.map((address) =>
    startKeelson(t, [
      'server',
      ...addressFlags(temporaryDir(t), address),
      `--advertise-client-urls=${shared}`,
    ]),
  )
  await statusIs(t, `--endpoints=${shared} --cluster`, 0)
  await members[2]?.end('SIGKILL')
  for (const more of ['', ' --cluster']) {
    await statusIs(t, `--endpoints=${shared}${more}`, 1, 'MemberSilent', 'QuorumAtRisk')
  }
})

void test('status tells of a certificate that expires soon, or has', async (t) => {
  const { sign, server, caFile } = await makeCertificates()
  for (const [minutes, exitCode, code] of [
    [30, 0, 'CertificateExpiresSoon'],
    [-1, 1, 'CertificateExpired'],
  ] as const) {
    const peer = await sign({
      hosts: ['127.0.0.1'],
      until: new Date(Date.now() + minutes * 60_000),
    })
    const address = present((await freeAddresses(['m1'], { scheme: 'https' }))[0])
    startKeelson(t, [
      'server',
      ...addressFlags(temporaryDir(t), address),
      `--cert-file=${server.certFile}`,
      `--key-file=${server.keyFile}`,
      `--peer-cert-file=${peer.certFile}`,
      `--peer-key-file=${peer.keyFile}`,
    ])
    await statusIs(t, `--endpoints=${address.url} --cacert=${caFile}`, exitCode, code)
  }
})
