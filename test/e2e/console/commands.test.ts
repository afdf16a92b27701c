import { readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { test, type Test } from 'tap'
import type { ConsoleLink } from '../../../src/console/process/one-time-console-links.ts'
import { connect, type Client } from '../../../src/client/index.ts'
import type {
  ConsoleAction,
  ConsoleCredentials,
  ConsoleUpMemberOrNode,
} from '../../../src/console/protocol/index.ts'
import { openKube } from '../../../src/console/server/kube/access.ts'
import { INSIGHT_HANDLERS, restoreObject } from '../../../src/console/server/kube/insight.ts'
import { loadKubeconfig } from '../../../src/kube/client/kubeconfig/index.ts'
import { ConfigMap, Namespace } from '../../../src/kube/api/generated/core.ts'
import { findProgram, freePorts, realClock } from '../../../src/os/index.ts'
import { method } from '../../../src/proto/index.ts'
import { keelson } from '../../harness/run-keelson.ts'
import { freeAddress } from '../../harness/store/address.ts'
import { launchLoneMember, startLoneMember } from '../../harness/store/lone-member.ts'
import { isAlive, startKeelson, temporaryDir } from '../../harness/processes.ts'
import { until } from '../../harness/until.ts'
import { examplesOf, isShownBy } from '../../docs/examples.ts'
import { makeCertificates } from '../../harness/certificates.ts'
import { startWithClients } from './running-up.ts'
import { byLink, ConsoleClient } from '../../console/server/console-client.ts'

// The three commands that serve a console: `up`, `console` and `server`.

const MAPS = '/api/v1/namespaces/default/configmaps'
const ROOT: ConsoleCredentials = { type: 'storePassword', name: 'root', password: 'pass' }

async function linkOf(t: Test, dir: string): Promise<ConsoleLink> {
  const { out, err } = await keelson(t, ['console', '--data-dir', dir, '--output', 'json'])
  if (err !== '') throw new Error(err)
  return JSON.parse(out) as ConsoleLink
}

async function startConsole(t: Test, flags: readonly string[]) {
  const program = startKeelson(t, ['console', '--port=0', '--output=json', ...flags])
  await program.says('\n')
  const { console: address, consoleLink } = JSON.parse(program.stdout) as ConsoleLink
  return { program, client: new ConsoleClient(address), link: byLink(consoleLink) }
}

async function enableAuth(store: Client): Promise<void> {
  await store.call(method('etcdserverpb.Auth', 'UserAdd'), { name: 'root', password: 'pass' })
  await store.call(method('etcdserverpb.Auth', 'UserGrantRole'), { user: 'root', role: 'root' })
  await store.call(method('etcdserverpb.Auth', 'AuthEnable'), {})
}

void test('keelson up serves a web console with a sign-in link', async (t) => {
  const { address, dir, record, kube, store, newToken } = await startWithClients(t, ['--nodes=0'])
  const client = new ConsoleClient(address)
  const owner = await client.signIn(byLink(record.consoleLink))
  t.match(owner, { user: 'admin', hasStore: true, hasKube: true, hasLocal: true })
  t.match(await client.ways(), { hasKubeToken: true, hasStorePassword: false })
  t.match(await client.trySignIn(ROOT), { status: 401, text: /not enabled/ })
  t.equal((await store.getPrefix('/registry/')).count, 0, 'signing in does not start Kubernetes')
  t.notMatch(readFileSync(join(dir, 'cluster.json'), 'utf8'), 'sign-in')
  t.equal(statSync(join(dir, 'control.sock')).mode & 0o777, 0o600)
  await client.signIn(byLink((await linkOf(t, dir)).consoleLink))
  const [example] = examplesOf('docs/cluster/console.md', 'Sign in')
  const printed = await keelson(t, ['console', '--data-dir', dir])
  t.ok(isShownBy(printed.out, example?.shown ?? ''), 'the manual shows the link as it is printed')
  const rules = [{ apiGroups: [''], resources: ['configmaps'], verbs: ['list', 'watch'] }]
  const reader: ConsoleCredentials = { type: 'kubeToken', token: await newToken('reader', rules) }

  await t.test(
    'a console session with a Kubernetes token gets only its RBAC rights, and no store access',
    async (t) => {
      t.match(await client.trySignIn({ type: 'kubeToken', token: 'made-up' }), { status: 401 })
      const user = await client.signIn(reader)
      t.match(user, {
        user: 'system:serviceaccount:default:reader',
        hasStore: false,
        hasLocal: false,
      })
      const calls = await client.connect(t, user.token)
      const { items } = calls.start('kube.stream', { path: `${MAPS}?watch=true` })
      await kube.create(ConfigMap, { metadata: { namespace: 'default', name: 'watched' } })
      await until('the watch tells', () => items.join('').includes('watched'))
      t.match(await client.ask('DELETE', `/kube${MAPS}/watched`, user), { status: 403 })
      t.match(await client.ask('DELETE', `/kube${MAPS}/watched`, owner), { status: 200 })
      const target = { apiVersion: 'v1', kind: 'Secret', namespace: 'default', name: 'a' }
      const refused = [
        calls.start('kube.stream', { path: '/api/v1/secrets?watch=true' }),
        calls.start('kube.exec', { path: '/api/v1/namespaces/default/pods/a/exec?command=sh' }),
        calls.start('kube.rewindDiff', { target, revision: 1 }),
        calls.start('actions.start', { type: 'store.rewind', params: {} }),
        calls.start('kube.helmRevision', { namespace: 'default', secret: 'a' }),
        calls.start('store.members'),
        calls.start('local.parts'),
        calls.start('local.act', { name: 'm1', fault: 'kill' }),
      ]
      for (const { ended } of refused) t.match(await ended, { code: 'forbidden' })
      const actions = calls.start('actions.list')
      calls.start('actions.start', {
        type: 'kube.rewind',
        params: { target, revision: 1, digest: '' },
      })
      calls.start('actions.start', { type: 'kube.drain', params: { node: 'a' } })
      const failed = () =>
        (actions.items.at(-1) as ConsoleAction[] | undefined)?.filter(
          ({ failure }) => failure?.code === 'forbidden',
        )
      await until('the API has refused both actions', () => failed()?.length === 2)
      const others = (await client.connect(t, owner.token)).start('actions.list')
      t.strictSame(await until('it is listed', () => others.items[0]), [], 'another user sees none')
      const malformed = [
        calls.start('actions.start', { type: 'kube.drain', params: { node: '' } }),
        calls.start('actions.start', { type: 'kube.apply', params: { isForced: false } }),
        calls.start('actions.start', { type: 'constructor' }),
        calls.start('kube.rewindDiff', { target: { ...target, namespace: '..' }, revision: 1 }),
        calls.start('kube.rewindDiff', { target, revision: 'last' }),
        calls.start('kube.why', { target: { ...target, name: 'a/log' } }),
        calls.start('kube.plan', { apply: [{}], namespace: 'default' }),
        calls.start('kube.plan', null),
        calls.start('kube.survey', { namespace: 'a/b' }),
        calls.start('kube.helmRevision', { namespace: 'default' }),
      ]
      for (const { ended } of malformed) t.match(await ended, { code: 'invalid' })
    },
  )

  await t.test(
    'a cancelled restore writes no further object, and says how far it came',
    async (t) => {
      const namespace = 'restored'
      await kube.create(Namespace, { metadata: { name: namespace } })
      const maps = ['a', 'b', 'c'].map((name) => ({ namespace, name, labels: { ours: '' } }))
      for (const metadata of maps) await kube.create(ConfigMap, { metadata })
      const { revision } = await store.getPrefix('/none')
      for (const metadata of maps) await kube.delete(ConfigMap, metadata)
      const stop = new AbortController()
      const access = openKube(await loadKubeconfig({ file: record.kubeconfig, env: {} }))
      const context = { ...access, clock: realClock, signal: stop.signal } as never
      const order = { target: { apiVersion: 'v1', kind: 'Namespace', name: namespace }, revision }
      let digest = ''
      for await (const diff of INSIGHT_HANDLERS['kube.rewindDiff'](order, context))
        digest = diff.digest
      let last: unknown
      const restoring = restoreObject({ ...order, digest }, context).run((report) => {
        last = report
        if (report.changes.length === 1) stop.abort()
      }, stop.signal)
      await t.rejects(restoring, { name: 'AbortError' })
      t.match(last, { changes: { length: 1 }, total: 3 })
      t.equal((await kube.list(ConfigMap, { namespace, labelSelector: 'ours' })).items.length, 1)
    },
  )

  await t.test('keelson console serves the cluster of a given kubeconfig', async (t) => {
    const other = await startConsole(t, [`--kubeconfig=${record.kubeconfig}`])
    const session = await other.client.signIn(other.link)
    t.match(session, { hasStore: false, hasKube: true, hasLocal: false })
    t.match(await other.client.ask('GET', '/kube/api/v1/secrets', session), { status: 200 })
    const user = await other.client.signIn(reader)
    t.match(await other.client.ask('GET', '/kube/api/v1/secrets', user), { status: 403 })
  })

  await t.test(
    'a console session from the sign-in link injects member faults and sees their state',
    async (t) => {
      const calls = await client.connect(t, owner.token)
      const { items } = calls.start('local.parts')
      const reaches = (state: string) =>
        until(
          `m3 is ${state}`,
          () => (items.at(-1) as ConsoleUpMemberOrNode[] | undefined)?.[2]?.state === state,
        )
      const act = (name: string, fault: string) => calls.start('local.act', { name, fault }).ended
      const steps = { isolate: 'isolated', heal: 'running', pause: 'paused', resume: 'running' }
      for (const [fault, state] of Object.entries({
        ...steps,
        kill: 'stopped',
        start: 'running',
      })) {
        t.equal(await act('m3', fault), undefined, fault)
        await reaches(state)
      }
      t.match(await act('all', 'start'), { code: 'notFound' })
      t.match(await act('m3', 'enter'), { code: 'invalid' })
    },
  )
})

void test('keelson up --no-console serves no console, and keelson console says why', async (t) => {
  const { dir, record } = await startWithClients(t, ['--members=1', '--nodes=0', '--no-console'])
  t.strictSame([record.console, record.consoleLink], [undefined, undefined])
  const asked = await keelson(t, ['console', '--data-dir', dir])
  t.match(asked, { code: 1, err: /started with --no-console/ })
})

const noEtcd = findProgram('etcd') === undefined && 'NOT TESTED: etcd is not on PATH'
void test('keelson console serves a real etcd', { skip: noEtcd }, async (t) => {
  const { url } = await startLoneMember(t, 'etcd', temporaryDir(t), await freeAddress(), [
    '--bcrypt-cost=4',
  ])
  const store = connect({ endpoints: [url] })
  t.teardown(() => store.close())
  await enableAuth(store)
  const { program, client, link } = await startConsole(t, [
    `--endpoints=${url}`,
    '--user=root:pass',
  ])
  t.match(await client.ways(), { hasKubeToken: false, hasStorePassword: true })
  t.match(await client.trySignIn({ ...ROOT, password: 'wrong' }), { status: 401 })
  for (const credentials of [link, ROOT]) {
    const session = await client.signIn(credentials)
    t.match(session, { user: 'root', hasStore: true, hasKube: false, hasLocal: false })
    t.match(await client.ask('GET', '/kube/api', session), { status: 403 })
  }
  program.signal('SIGUSR2')
  await until('it prints another link', () => program.stdout.split('\n').length === 3)
  t.match(await program.end('SIGINT'), { code: 0 })
})

void test('a member serves the console over https, from a child process', async (t) => {
  const dir = temporaryDir(t)
  const { ca, caFile, server } = await makeCertificates()
  const [port, apiPort] = await freePorts(2)
  const place = await freeAddress()
  const member = launchLoneMember(
    t,
    'keelson',
    dir,
    { ...place, url: place.url.replace('http', 'https') },
    [
      `--listen-console-urls=https://127.0.0.1:${port}`,
      `--listen-object-urls=https://127.0.0.1:${apiPort}`,
      `--cert-file=${server.certFile}`,
      `--key-file=${server.keyFile}`,
      `--trusted-ca-file=${caFile}`,
      '--client-cert-auth',
    ],
  )
  await member.says('serving the console')
  const { console: address, consoleLink } = await linkOf(t, dir)
  t.notMatch(member.stderr, 'started the console', 'an unused console costs no process')
  const client = new ConsoleClient(address, ca)
  const session = await client.signIn(byLink(consoleLink))
  t.match(await client.trySignIn(byLink(consoleLink)), { status: 401 }, 'a link works once')
  t.match(session, { hasStore: true, hasKube: true, hasLocal: false })
  t.match(await client.ask('GET', '/kube/api/v1/secrets', session), { status: 200 })
  t.match(await client.trySignIn(ROOT), { status: 403, text: /--client-cert-auth/ })
  const named = { headers: { host: 'other.test' } }
  t.match(await client.ask('GET', '/session', named), { status: 200 }, 'a name of the certificate')
  t.notMatch(member.stderr, consoleLink.split('=')[1] ?? '')
  t.notMatch(member.stderr, session.token)

  const children = (): number[] => {
    const lines = member.stderr.split('\n').filter((line) => line.includes('started the console'))
    return lines.map((line) => (JSON.parse(line) as { pid: number }).pid)
  }
  const [first] = children()
  if (first === undefined) throw new Error('the log names no child')
  process.kill(first, 'SIGKILL')
  await until('the console has restarted', () => children().length === 2)
  t.match(await client.ask('GET', '/kube/api', session), { status: 401 })
  await member.stop()
  t.strictSame(children().filter(isAlive), [])
})

void test('the server and keelson console reject unusable console flags with the reason', async (t) => {
  const cases = [
    [['server', '--listen-console-urls=http://203.0.113.1:8379'], 2, /http on a loopback address/],
    [['server', '--listen-console-urls=https://127.0.0.1:8379'], 2, /--cert-file and --key-file/],
    [['console', '--user=root'], 2, /need --endpoints/],
    [['console'], 1, /neither keelson up nor a member/],
  ] as const
  for (const [args, code, err] of cases) {
    t.match(await keelson(t, [...args, `--data-dir=${temporaryDir(t)}`]), { code, err })
  }
})
