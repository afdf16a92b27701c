import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test, type Test } from 'tap'
import { connect } from '../../../src/client/index.ts'
import { SILENT_LOG } from '../../../src/base/index.ts'
import { heapFlags, memoryLimitBytes } from '../../../src/os/supervisor/heap-limit.ts'
import { maintainAdminKubeconfig } from '../../../src/kube/control-plane/admin-kubeconfig.ts'
import { freePort, freePorts, realClock } from '../../../src/os/index.ts'
import { method } from '../../../src/proto/index.ts'
import { parseLog, readLog, type LogLine } from '../store/log-lines.ts'
import { freeAddress } from '../../harness/store/address.ts'
import { startLoneMember } from '../../harness/store/lone-member.ts'
import { runningCommandOf, temporaryDir } from '../../harness/processes.ts'
import { until } from '../../harness/until.ts'
import { startStore } from '../../harness/store/test-store.ts'
import { ask, placeOf } from './object-client.ts'
import { ObjectClient } from './unsecured-objects.ts'

const MAPS = '/api/v1/namespaces/default/configmaps'
const ENDED = 'the control plane ended; restarting it'

function fieldOf(lines: readonly LogLine[], message: string, field: string): readonly unknown[] {
  return lines.filter(({ msg }) => msg === message).map((line) => line[field])
}

function controlPlanePid(lines: readonly LogLine[]): number {
  const pid = fieldOf(lines, 'started the control plane', 'pid').at(-1)
  if (typeof pid !== 'number') throw new Error('no control plane was started')
  return pid
}

async function startMember(t: Test, scheme = 'http') {
  const dir = temporaryDir(t)
  const url = `${scheme}://127.0.0.1:${await freePort()}`
  const keysDir = join(dir, 'keys')
  const flags = [`--listen-object-urls=${url}`, `--object-keys-dir=${keysDir}`]
  const member = await startLoneMember(t, 'keelson', join(dir, 'data'), await freeAddress(), flags)
  const store = connect({ endpoints: [member.url] })
  t.teardown(() => store.close())
  const log = (): readonly LogLine[] => parseLog(member.program.stderr)
  return { ...member, dir, url, keysDir, store, log, api: new ObjectClient(url) }
}

void test('a large Kubernetes API request neither blocks puts nor causes a Raft election', async (t) => {
  const urls = (await freePorts(3)).map((port) => `http://127.0.0.1:${port}`)
  const cluster = await startStore(t, 3, [], (at) => [`--listen-object-urls=${urls[at]}`])
  const at = await cluster.leader()
  const leader = cluster.member(at)
  const api = new ObjectClient(urls[at] ?? '')
  const store = connect({ endpoints: [leader.url] })
  t.teardown(() => store.close())
  await api.call('GET', MAPS)
  const term = async (): Promise<number> => (await store.status(leader.url)).raftTerm
  const before = await term()

  const data = Object.fromEntries(Array.from({ length: 40_000 }, (_, at) => [`k${at}`, 'v']))
  const map = { apiVersion: 'v1', kind: 'ConfigMap', data }
  let isAnswered = false
  const applied = api
    .call('PATCH', `${MAPS}/large?fieldManager=test`, map, 'application/apply-patch+yaml')
    .finally(() => (isAnswered = true))
  await store.put('other', '')
  // Stopping the process makes the request last as long as the test needs, on any machine.
  const pid = controlPlanePid(readLog(leader.logFile))
  process.kill(pid, 'SIGSTOP')
  try {
    for (let count = 0; count < 100; count++) await store.put('other', '')
    t.notOk(isAnswered, 'the puts did not wait for the request')
  } finally {
    process.kill(pid, 'SIGCONT')
  }
  await until('the answer', () => store.put('other', '').then(() => isAnswered), 120_000)
  t.match(await applied, { kind: 'ConfigMap' })
  t.equal(await term(), before)
})

void test("the control plane's heap limit is half of the memory, unless NODE_OPTIONS sets it", async (t) => {
  t.strictSame(heapFlags(32 * 2 ** 30, '--no-warnings'), [
    '--max-old-space-size=16384',
    '--max-semi-space-size=64',
  ])
  t.strictSame(heapFlags(2 ** 29, '--max-semi-space-size=8'), ['--max-old-space-size=256'])
  t.strictSame(heapFlags(2 ** 29), ['--max-old-space-size=256', '--max-semi-space-size=4'])
  t.strictSame(heapFlags(32 * 2 ** 30, '--max_old_space_size=900'), [])
  const { api, log } = await startMember(t)
  await api.call('GET', MAPS)
  const half = Math.floor(memoryLimitBytes() / 2 ** 21)
  t.match(runningCommandOf(controlPlanePid(log())), ` --max-old-space-size=${half} `)
})

void test(
  'a member restarts a control plane process that has not responded for 30 s',
  { timeout: 180_000 },
  async (t) => {
    const { api, log } = await startMember(t)
    await api.call('POST', MAPS, { metadata: { name: 'a' } })
    process.kill(controlPlanePid(log()), 'SIGSTOP')
    await until('the cause is logged', () => fieldOf(log(), ENDED, 'cause').length > 0, 120_000)
    t.same(fieldOf(log(), ENDED, 'cause'), ['it has not answered for 30 s'])
    t.match(await api.call('GET', `${MAPS}/a`), { kind: 'ConfigMap' })
  },
)

void test('a killed control plane process is restarted, and exits when its member is killed', async (t) => {
  const { api, log, program, store } = await startMember(t)
  await api.call('POST', MAPS, { metadata: { name: 'a' } })
  t.ok(fieldOf(log(), 'objects are ready', 'caller').includes('keelson/server'), 'logs are merged')
  process.kill(controlPlanePid(log()), 'SIGKILL')
  await until('the cause is logged', () => fieldOf(log(), ENDED, 'cause').length > 0)
  t.match(await api.call('GET', `${MAPS}/a`), { kind: 'ConfigMap' }, 'the port has stayed open')
  t.same(fieldOf(log(), ENDED, 'cause'), ['killed by SIGKILL'])
  await store.put('other', '')

  const pid = controlPlanePid(log())
  await program.end('SIGKILL')
  await until('the control plane has ended', () => runningCommandOf(pid) === '')
})

void test('a control plane that cannot start is retried with back-off', async (t) => {
  const { api, keysDir, log, program } = await startMember(t)
  mkdirSync(keysDir)
  writeFileSync(join(keysDir, 'ca.key'), 'no key')
  await t.rejects(api.call('GET', MAPS), 'the client is not left waiting')
  await until('two failures', () => fieldOf(log(), ENDED, 'cause').length > 1)
  t.match(fieldOf(log(), ENDED, 'cause')[0], /ca\.key/)
  const [first, second] = fieldOf(log(), ENDED, 'wait-ms')
  t.ok(Number(second) > Number(first))
  rmSync(join(keysDir, 'ca.key'))
  await until('it serves', () => api.isReady())

  const pid = controlPlanePid(log())
  await program.end('SIGTERM')
  t.equal(runningCommandOf(pid), '', 'a member waits for its control plane to stop')
})

for (const [scheme, isServed] of [
  ['https', true],
  ['http', false],
] as const) {
  const verb = isServed ? 'bypasses' : 'does not bypass'
  void test(`an API server on ${scheme} ${verb} the store's authentication`, async (t) => {
    const { api, channel, dir, keysDir, log, store, url } = await startMember(t, scheme)
    const AUTH = 'etcdserverpb.Auth'
    await channel.unary(method(AUTH, 'UserAdd'), { name: 'root', password: 'secret' })
    await channel.unary(method(AUTH, 'UserGrantRole'), { user: 'root', role: 'root' })
    await channel.unary(method(AUTH, 'AuthEnable'), {})
    await t.rejects(store.put('other', ''))
    if (!isServed) {
      t.notOk(await api.isReady())
      const refused = 'cannot load objects from the store; retrying'
      await until('the refusal', () => fieldOf(log(), refused, 'error').length > 0)
      return
    }
    const file = join(dir, 'kubeconfig')
    const world = { clock: realClock, log: SILENT_LOG, signal: AbortSignal.abort() }
    await maintainAdminKubeconfig({ file, keysDir, server: url }, world)
    const body = { metadata: { name: 'a' } }
    t.match(await ask(placeOf(dir, file), 'POST', MAPS, { body }), { status: 201 })
  })
}
