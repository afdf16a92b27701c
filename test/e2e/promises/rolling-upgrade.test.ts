import { join } from 'node:path'
import { test } from 'tap'
import type { Login } from '../../../src/client/index.ts'
import { temporaryDir } from '../../harness/processes.ts'
import type { Program } from '../../harness/program.ts'
import { freeAddresses } from '../../harness/store/address.ts'
import { launchLoneMember } from '../../harness/store/lone-member.ts'
import { READY } from '../../harness/store/member.ts'
import { until } from '../../harness/until.ts'
import { present } from '../../harness/values.ts'
import { clientOf } from '../client/stores.ts'
import { method } from '../../../src/proto/index.ts'
import { LAST_RELEASE, mainOf, needsRelease } from './releases.ts'

const AUTH = 'etcdserverpb.Auth'
const OLD = mainOf(LAST_RELEASE)
const ROOT = { name: 'root', password: 'secret' }

void test(
  `three members of ${LAST_RELEASE} are upgraded one at a time under load, and can go back`,
  needsRelease(LAST_RELEASE),
  async (t) => {
    const dir = temporaryDir(t)
    const addresses = await freeAddresses(['m0', 'm1', 'm2'])
    const urls = addresses.map(({ url }) => url)
    const launched: Program[] = []
    const launch = (kind: string, at: number): Program => {
      const flags = ['--bcrypt-cost=4']
      const program = launchLoneMember(t, kind, join(dir, `m${at}`), present(addresses[at]), flags)
      launched.push(program)
      return program
    }
    const members = urls.map((_, at) => launch(OLD, at))
    for (const member of members) await member.says(READY)
    const clientAt = (at: number, login?: Login) =>
      clientOf(t, { endpoints: [present(urls[at])], login, timeoutMs: 60_000 })
    const admin = clientAt(0)
    await admin.call(method(AUTH, 'UserAdd'), ROOT)
    await admin.call(method(AUTH, 'UserGrantRole'), { user: 'root', role: 'root' })
    await admin.call(method(AUTH, 'AuthEnable'), {})
    const login = { user: ROOT.name, password: ROOT.password }
    const client = clientOf(t, { endpoints: urls, login })
    const identities = () => Promise.all(urls.map(async (url) => (await client.status(url)).store))

    const acknowledged: string[] = []
    const loading = new AbortController()
    const writers = [0, 1, 2, 3].map(async (writer) => {
      for (let count = 0; !loading.signal.aborted; count++) {
        const key = `load/${writer}/${count}`
        await client.put(key, 'v').then(
          () => acknowledged.push(key),
          () => {},
        )
      }
    })
    t.teardown(() => loading.abort())
    const restartAs = async (kind: string, at: number): Promise<void> => {
      await members[at]?.stop(60_000)
      const member = (members[at] = launch(kind, at))
      await member.says(READY)
      const before = acknowledged.length
      await until('writes go on', () => acknowledged.length > before + 100)
    }

    await restartAs('keelson', 0)
    for (const at of [0, 1]) {
      const { token } = await clientAt(at).call(method(AUTH, 'Authenticate'), ROOT)
      await t.resolves(clientAt(1 - at, { token }).put('k', ''), "each takes the other's token")
    }
    t.same(await identities(), [undefined, undefined, undefined], 'a minority draws no identity')
    await restartAs('keelson', 1)
    await restartAs('keelson', 2)
    await until('all know the identity', async () => (await identities()).every(Boolean))
    const [identity, ...others] = await identities()
    t.match(identity, { origin: 'upgraded', ancestors: [] })
    t.same(others, [identity, identity])

    await restartAs(OLD, 1)
    await restartAs(OLD, 0)
    await restartAs('keelson', 1)
    await restartAs('keelson', 0)
    t.same(await identities(), [identity, identity, identity], 'it outlasts a rollback')

    loading.abort()
    await Promise.all(writers)
    for (const at of urls.keys()) {
      const { kvs } = await clientAt(at, login).call(method('etcdserverpb.KV', 'Range'), {
        key: Buffer.from('load/'),
        rangeEnd: Buffer.from('load0'),
        keysOnly: true,
      })
      const keys = new Set(kvs.map(({ key }) => Buffer.from(key).toString()))
      t.same(
        acknowledged.filter((key) => !keys.has(key)),
        [],
        `m${at} has ${keys.size} keys`,
      )
    }
    for (const { stderr } of launched) t.notMatch(stderr, /two stores|differ|damage/)
  },
)

void test(
  `the limits that ${LAST_RELEASE} has kept in a key outlive that key`,
  needsRelease(LAST_RELEASE),
  async (t) => {
    const dir = temporaryDir(t)
    const address = present((await freeAddresses(['m0']))[0])
    const client = clientOf(t, { endpoints: [address.url] })
    const old = launchLoneMember(t, OLD, dir, address)
    await old.says(READY)
    const json = '{"limits":[{"prefix":"shut/","requestsPerSecond":0}]}'
    const { revision } = await client.put('__keelson/limits', json)
    await old.stop()

    await launchLoneMember(t, 'keelson', dir, address).says(READY)
    const limits = () => client.call(method('keelson.load.Load', 'GetLimits'), {}, { kind: 'read' })
    await until('the limits are a record', async () => (await limits()).revision > revision)
    await client.delete('__keelson/limits')
    t.equal((await limits()).json, json)
    await t.rejects(client.put('shut/a', '1', { timeoutMs: 1000 }), /too many requests/)
  },
)
