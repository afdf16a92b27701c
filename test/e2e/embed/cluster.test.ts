import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { test, type Test } from 'tap'
import { connect } from '../../../src/client/index.ts'
import { embed, type EmbeddedStore, type EmbedOptions } from '../../../src/store/embed/index.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { freeAddress, freeAddresses } from '../../harness/store/address.ts'
import { launchLoneMember, startLoneMember } from '../../harness/store/lone-member.ts'
import { writeTlsFiles } from '../../harness/store/mutual-tls.ts'
import { eventually, until } from '../../harness/until.ts'
import { embedIn } from './embedding.ts'
import { Host } from './host.ts'

type Three<Item> = readonly [Item, Item, Item]

async function optionsOfThree(
  t: Test,
  more: Partial<EmbedOptions> = {},
): Promise<Three<EmbedOptions>> {
  const dir = temporaryDir(t)
  const scheme = more.peerTls === undefined ? 'http' : 'https'
  const addresses = await freeAddresses(['a', 'b', 'c'], { scheme })
  const cluster = Object.fromEntries(addresses.map(({ name, peer }) => [name, peer]))
  const of = (name: string): EmbedOptions => ({ dataDir: join(dir, name), name, cluster, ...more })
  return [of('a'), of('b'), of('c')]
}

function embedThree(t: Test, [a, b, c]: Three<EmbedOptions>): Promise<Three<EmbeddedStore>> {
  return Promise.all([embedIn(t, a), embedIn(t, b), embedIn(t, c)])
}

function leaderOf(hosts: readonly Host[]): Promise<Host> {
  return until('a member leads', async () => {
    for (const host of hosts) if ((await host.ask('status')).isLeader) return host
    return undefined
  })
}

void test('three programs survive a killed leader, which then catches up', async (t) => {
  const peerFiles = await writeTlsFiles(temporaryDir(t))
  const peerTls = { certFile: peerFiles.cert, keyFile: peerFiles.key, caFile: peerFiles.ca }
  const options = await optionsOfThree(t, { peerTls })
  const hosts = options.map((each) => new Host(t, each))
  await Promise.all(hosts.map((host) => host.ask('start')))
  const leader = await leaderOf(hosts)
  await leader.ask('put', 'before', 'kept')
  await leader.program.end('SIGKILL')

  const others = hosts.filter((host) => host !== leader)
  await (await leaderOf(others)).ask('put', 'after', 'written')
  for (const host of others) t.equal(await host.ask('get', 'before'), 'kept')
  const back = await embedIn(t, options[hosts.indexOf(leader)] ?? options[0])
  const read = await back.get('after', { serializable: true })
  t.equal(read?.valueText, 'written', 'it has caught up when embed resolves')
})

void test('programs that block their threads cost no election, and no write', async (t) => {
  const electionMs = 2000
  const flags = { 'election-timeout': electionMs }
  const options = await optionsOfThree(t, { clientUrl: 'http://127.0.0.1:0', flags })
  const hosts = options.map((each) => new Host(t, each))
  const endpoints = (await Promise.all(hosts.map((host) => host.ask('start')))).flat()
  const client = connect({ endpoints })
  t.teardown(() => client.close())
  await leaderOf(hosts)
  const statuses = (): Promise<unknown> => Promise.all(hosts.map((host) => host.ask('status')))
  const before = await statuses()

  const file = join(temporaryDir(t), 'enough')
  const spun = Promise.all(hosts.map((host) => host.ask('spin', file)))
  for (const { program } of hosts) await program.says('spinning')
  // A follower campaigns after two election timeouts at the latest.
  await wait(2.5 * electionMs)
  await client.put('during', 'the spin')
  writeFileSync(file, '')
  await spun
  t.strictSame(await statuses(), before)
  for (const host of hosts) t.equal(await host.ask('get', 'during'), 'the spin')
})

void test('embed waits for a majority, and a signal ends the wait', async (t) => {
  const [a, b] = await optionsOfThree(t, { flags: { 'election-timeout': 500 } })
  // The member opens its client ports after two election timeouts, even without a leader.
  const signal = AbortSignal.timeout(3000)
  await t.rejects(embed({ ...a, signal }), { code: 'canceled', cause: { name: 'TimeoutError' } })
  const [first, second] = await Promise.all([embedIn(t, a), embedIn(t, b)])
  await first.put('key', 'value')
  t.equal((await second.get('key'))?.valueText, 'value')
})

void test('a member that waits for its first majority keeps its directory', async (t) => {
  const [a, b] = await optionsOfThree(t)
  const listening = Promise.withResolvers<void>()
  const hear = (message: string): void => {
    if (message === 'waiting for a quorum of the founding members') listening.resolve()
  }
  const waiting = embedIn(t, { ...a, log: { debug: hear, info: hear, warn: hear, error: hear } })
  await listening.promise
  const server = launchLoneMember(t, 'keelson', a.dataDir, await freeAddress())
  await server.says('is in use by another process')
  await embedIn(t, b)
  await t.resolves((await waiting).put('key', 'value'))
})

void test('a member joins keelson server, and stops by itself when it is removed', async (t) => {
  const dir = temporaryDir(t)
  const [own, added] = await freeAddresses(['server', 'added'])
  if (own === undefined || added === undefined) throw new Error('two addresses were asked for')
  const address = { ...own, cluster: `server=${own.peer}` }
  const server = await startLoneMember(t, 'keelson', join(dir, 'server'), address)
  const client = connect({ endpoints: [server.url] })
  t.teardown(() => client.close())
  await client.put('earlier', 'value')
  const cluster = { server: own.peer, added: added.peer }
  const options = { dataDir: join(dir, 'added'), name: 'added', cluster, join: true }
  await t.rejects(embed(options), { code: 'cannotJoin' })

  const { addedId } = await client.membership.add([added.peer])
  const store = await embedIn(t, options)
  t.equal((await store.get('earlier'))?.valueText, 'value')
  t.not((await store.status(server.url)).memberId, addedId, 'status reaches another member')
  await eventually('the member is removed', () => client.membership.remove(addedId))
  t.match(await store.stopped, { code: 'removed' })
  await t.rejects(store.get('earlier'), { code: 'closed' })
})

void test('a member without a client port may not return after it has lost its data', async (t) => {
  const options = await optionsOfThree(t)
  const [, , lost] = await embedThree(t, options)
  await lost.close()
  await t.rejects(embed({ dataDir: options[2].dataDir }), {
    code: 'badOption',
    message: /needs the option cluster or peerUrl/,
  })
  rmSync(options[2].dataDir, { recursive: true })
  await t.rejects(embed(options[2]), { code: 'cannotJoin' })
  await t.rejects(embed({ ...options[2], join: true }), { code: 'cannotJoin' })
})

void test('a leader that closes hands the leadership over first', async (t) => {
  const stores = await embedThree(t, await optionsOfThree(t))
  const statusOf = (store: EmbeddedStore) => store.status(store.endpoints.join())
  const statuses = await Promise.all(stores.map(statusOf))
  const at = statuses.findIndex(({ isLeader }) => isLeader)
  await stores[at]?.close()
  const after = await Promise.all(stores.toSpliced(at, 1).map(statusOf))
  t.equal(after.filter(({ isLeader }) => isLeader).length, 1)
})

void test('a lone member gets a peer URL, and grows into a cluster', async (t) => {
  const [a, b] = await optionsOfThree(t)
  const { a: urlOfA = '', b: urlOfB = '' } = a.cluster ?? {}
  const lone = await embedIn(t, { dataDir: a.dataDir })
  await lone.put('key', 'value')
  await lone.close()
  const refused = { code: 'badOption', message: /store of one member.*membership\.add/ }
  await t.rejects(embed(a), refused, 'the option cluster alone would make two stores')

  const first = await embedIn(t, { dataDir: a.dataDir, peerUrl: urlOfA })
  for (const { id } of await first.members()) await first.membership.update(id, [urlOfA])
  await first.membership.add([urlOfB])
  const second = await embedIn(t, { ...b, cluster: { default: urlOfA, b: urlOfB }, join: true })
  t.equal((await second.get('key'))?.valueText, 'value')

  const { memberId } = await second.status(second.endpoints.join())
  await eventually('the second member is removed', () => first.membership.remove(memberId))
  await first.close()
  const shrunk = await embedIn(t, { dataDir: a.dataDir, cluster: { default: urlOfA, b: urlOfB } })
  t.equal((await shrunk.members()).length, 1, 'a cluster that has shrunk keeps its options')
})
