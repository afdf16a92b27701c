import { readFileSync } from 'node:fs'
import { test, type Test } from 'tap'
import {
  connect,
  pages,
  prefix,
  type Client,
  type ClientOptions,
} from '../../../src/client/index.ts'
import { compareKeys, KeyMigration, openSource } from '../../../src/store/move/key-copy/index.ts'
import { freePort, realClock, realRandom } from '../../../src/os/index.ts'
import { method, type RangeRequest } from '../../../src/proto/index.ts'
import { http2Engine } from '../../../src/rpc/http2/index.ts'
import { localChannel, RpcError } from '../../../src/rpc/index.ts'
import { freeAddress } from '../../harness/store/address.ts'
import { startLoneMember } from '../../harness/store/lone-member.ts'
import { startKeelson, temporaryDir } from '../../harness/processes.ts'
import { until } from '../../harness/until.ts'
import { makeCertificates } from '../../harness/certificates.ts'
import { fakeWorld } from '../../client/fake-members.ts'

const MIB = 1024 * 1024

function clientOf(t: Test, options: ClientOptions): Client {
  const client = connect(options)
  t.teardown(() => client.close())
  return client
}

async function member(t: Test, ...flags: string[]): Promise<Client> {
  const { url } = await startLoneMember(t, 'keelson', temporaryDir(t), await freeAddress(), flags)
  return clientOf(t, { endpoints: [url] })
}

test('connect() takes tls and login options, or a custom openChannel', async (t) => {
  const { ca, caFile, server, client: own } = await makeCertificates()
  const address = `127.0.0.1:${await freePort()}`
  const place = { ...(await freeAddress()), url: `https://${address}` }
  await startLoneMember(t, 'keelson', temporaryDir(t), place, [
    `--cert-file=${server.certFile}`,
    `--key-file=${server.keyFile}`,
    `--trusted-ca-file=${caFile}`,
    '--bcrypt-cost=4',
  ])
  const endpoints = [address]
  const tls = { ca: readFileSync(caFile), cert: own.cert, key: own.key }
  const anonymous = clientOf(t, { endpoints, tls })
  await anonymous.put('k', 'v')
  t.equal((await anonymous.status(address)).isLeader, true, 'a bare address means https here too')
  await anonymous.call(method('etcdserverpb.Auth', 'UserAdd'), { name: 'root', password: 'pw' })
  await anonymous.call(method('etcdserverpb.Auth', 'UserGrantRole'), { user: 'root', role: 'root' })
  await anonymous.call(method('etcdserverpb.Auth', 'AuthEnable'), {})
  await t.rejects(anonymous.get('k'), { code: 'refused' })

  const login = { user: 'root', password: 'pw' }
  t.equal((await clientOf(t, { endpoints, tls, login }).get('k'))?.valueText, 'v')
  const misnamed = clientOf(t, { endpoints, login, tls: { ...tls, serverName: 'wrong.test' } })
  await t.rejects(misnamed.get('k', { timeoutMs: 1500 }), { message: /wrong\.test/ })

  const explicit = clientOf(t, {
    endpoints: [place.url],
    openChannel: (url) => http2Engine.connect(url, { tls: { ...tls, ca } }),
    clock: realClock,
    random: realRandom(),
    login,
  })
  t.equal((await explicit.get('k'))?.valueText, 'v')

  const invalid: readonly (readonly [Partial<ClientOptions>, RegExp])[] = [
    [{ endpoints: address as never }, /endpoints must be an array/],
    [{ tls: { ca: caFile } }, /tls.ca must hold the contents of a PEM file/],
    [{ tls: { cert: own.cert } }, /must be given together/],
    [{ tls: { cert: own.cert, key: server.key } }, /invalid certificate or key/],
    [{ tls: { ca: own.key } }, /invalid certificate or key/],
    [{ tls, openChannel: (url) => http2Engine.connect(url) }, /exclude each other/],
  ]
  for (const [options, text] of invalid) t.throws(() => connect({ endpoints, ...options }), text)
})

test("the client's range pages stay under 8 MiB when large values follow small ones", async (t) => {
  const client = await member(t)
  const small = Array.from({ length: 60 }, (_, at) => `k/a${at + 10}`)
  const large = Array.from({ length: 60 }, (_, at) => `k/b${at + 10}`)
  await Promise.all(small.map((key) => client.put(key, 'v')))
  for (const key of large) await client.put(key, Buffer.alloc(500_000))
  const { revision } = await client.range('k')
  const keys: string[] = []
  let largest = 0
  for await (const page of pages(client, prefix('k/'), revision)) {
    keys.push(...page.map(({ keyText }) => keyText))
    const bytes = page.reduce((sum, { value }) => sum + value.length, 0)
    largest = Math.max(largest, bytes)
  }
  t.strictSame(keys, [...small, ...large])
  t.ok(largest <= 8 * MIB, `the largest page has ${largest} bytes`)
})

test('an in-process channel enforces the reply size limit', async (t) => {
  const Range = async () => ({ kvs: [{ value: Buffer.alloc(1000) }] })
  const openChannel = () => localChannel({ 'etcdserverpb.KV': { Range } })
  const client = clientOf(t, { endpoints: ['local:1'], openChannel })
  t.equal((await client.range('k', { replyBytesMax: 2000 })).kvs.length, 1)
  await t.rejects(client.range('k', { replyBytesMax: 500 }), /larger than max/)
})

test('the client retries a timed-out range page with a smaller limit', async (t) => {
  const { client, clock, members } = fakeWorld(1)
  const read = async (limitMax: number): Promise<number> => {
    for (const fake of members) {
      fake.answer = (_, request) => {
        if ((request as RangeRequest).limit <= limitMax) return { kvs: [{}], more: false }
        throw new RpcError('DeadlineExceeded', 'context deadline exceeded')
      }
    }
    const { value } = await clock.settle(pages(client, prefix('k'), 1).next())
    return value?.length ?? 0
  }
  t.equal(await read(1), 1)
  await t.rejects(read(0), { code: 'unavailable' }, 'a timeout of a single key is final')
})

test('migrate and make-mirror copy a value that is close to --max-request-bytes', async (t) => {
  const limit = 20_000
  const flag = `--max-request-bytes=${limit}`
  const [source, target, mirror] = await Promise.all([member(t), member(t, flag), member(t, flag)])
  // A plain put of this value fits the limit, and a transaction with it does not.
  const value = Buffer.alloc(limit - 24, 'v')
  await source.put('b', value)

  const to = [`--endpoints=${source.endpoints.join()}`, ...mirror.endpoints]
  startKeelson(t, ['make-mirror', ...to])
  await until('it is mirrored', async () => (await mirror.get('b')) !== undefined)

  const quiet = { onCopied: () => {}, onFollow: () => {}, onTrouble: () => {} }
  const migration = await KeyMigration.open(await openSource(source), target, quiet)
  const running = migration.run(new AbortController().signal, async () => {})
  const reaches = (revision: number) =>
    Promise.race([running, until('it is migrated', () => migration.reached >= revision)])
  await reaches(2)
  await reaches((await source.put('c', value)).revision)
  t.strictSame(await compareKeys(await openSource(source), target), {
    alike: 2,
    differs: undefined,
  })

  const refused = t.rejects(running, { code: 'tooLarge', message: /"d".*--max-request-bytes/ })
  await source.put('d', Buffer.alloc(limit + 1))
  await refused
})
