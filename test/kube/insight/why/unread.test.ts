// What could not be read is never "ok".
import { Readable } from 'node:stream'
import { test } from 'tap'
import { explain, reportLines, survey } from '../../../../src/kube/insight/why/index.ts'
import { Deployment } from '../../../../src/kube/api/generated/apps.ts'
import { Namespace, Pod } from '../../../../src/kube/api/generated/core.ts'
import { app, DISCOVERY, READY } from './app.ts'
import { clientOf, NOW, stored } from './client.ts'

const SHOP = stored(Namespace, 'shop')
const WEB = { resource: Deployment, namespace: 'shop', name: 'web' }
const POD = { resource: Pod, namespace: 'shop', name: 'web-1-a' }
const WITHOUT_SETS = { ...DISCOVERY, '/apis/apps/v1/namespaces/shop/replicasets': 403 }

void test('why cannot tell about a Deployment whose ReplicaSets it may not read', async (t) => {
  t.match(await explain(clientOf(app(), DISCOVERY), WEB, { now: NOW }), { code: 'Crashes' })
  t.match(await explain(clientOf(app(), WITHOUT_SETS), WEB, { now: NOW }), {
    verdict: 'undecided',
    summary: /^Cannot tell .* replicasets in shop could not be read/,
    chain: [/has 0 of 1 pods ready/],
  })
})

void test('a survey does not list such a Deployment as ok', async (t) => {
  const client = clientOf([...app(), SHOP], WITHOUT_SETS)
  const report = await survey(client, { namespace: 'shop' }, { now: NOW })
  t.match(report, { verdict: 'undecided', findings: [{ level: 'warning', code: 'NotChecked' }] })
  t.notMatch(reportLines(report, NOW).join('\n'), /^ok |nothing has failed|No finding/m)
})

void test('a ready pod is healthy only if its Events, its references and its log were read', async (t) => {
  const container = { envFrom: [{ configMapRef: { name: 'settings' } }] }
  const settings = '/api/v1/namespaces/shop/configmaps/settings'
  const ask = async (refused: Record<string, number>, status = 200) => {
    const paths = { ...DISCOVERY, [settings]: { metadata: { name: 'settings' } }, ...refused }
    const client = clientOf(app({ container, status: READY }), paths)
    const transport = async () => ({ status, headers: {}, body: Readable.from(['']) })
    const { verdict, unread } = await explain(client, POD, { now: NOW, transport })
    return [verdict, ...unread]
  }
  t.strictSame(await ask({}), ['healthy'])
  t.strictSame(await ask({ [settings]: 403 }), ['undecided', 'configmaps/settings in shop'])
  t.strictSame(await ask({ '/api/v1/namespaces/shop/events': 403 }), [
    'undecided',
    'events in shop',
  ])
  t.strictSame(await ask({}, 403), ['undecided', 'pods/log in shop'])
  t.strictSame(await ask({}, 502), ['undecided', 'pods/log in shop'])
})

void test('a survey is undecided if a kind without checks of its own is forbidden', async (t) => {
  const ask = (paths: Record<string, number>) =>
    survey(clientOf([SHOP], { ...DISCOVERY, ...paths }), { namespace: 'shop' }, { now: NOW })
  t.match(await ask({}), { verdict: 'healthy' })
  t.match(await ask({ '/api/v1/namespaces/shop/configmaps': 403 }), {
    verdict: 'undecided',
    unread: ['configmaps in shop'],
  })
})
