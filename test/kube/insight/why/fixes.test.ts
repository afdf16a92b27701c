// A pasted fix must not lose data, and a pod's own log must not be able to choose its rights.
import { test, type Test } from 'tap'
import type { WhyReport } from '../../../../src/kube/insight/why/index.ts'
import { withoutPasswords } from '../../../../src/kube/insight/why/passwords.ts'
import { Secret } from '../../../../src/kube/api/generated/core.ts'
import { ClusterRole, ClusterRoleBinding } from '../../../../src/kube/api/generated/rbac.ts'
import { app, READY, why } from './app.ts'
import { ago, stored } from './client.ts'

/** Checks that a report has a code, says that the cause is not known, and has no command. */
function isOnlyEvidence(t: Test, report: WhyReport, code: string): void {
  t.match(report, { code, remedy: /^keelson why does not know the cause/ })
  t.equal(report.fix, undefined)
}

function secret(name: string, key: string) {
  const managedFields = [{ fieldsV1: { 'f:data': { [`f:${key}`]: {} } } }]
  return stored(Secret, name, {}, { managedFields })
}

void test('no fix replaces a ready pod for an error in its log', async (t) => {
  const log = 'ERROR environment variable SMTP_HOST is not set'
  const container = { env: [{ name: 'DATA_DIR', value: '/srv/db' }] }
  isOnlyEvidence(t, await why(app({ container, status: READY }), log), 'VariableMissing')
})

void test("why lists data on an emptyDir as a risk, but none for a database's client", async (t) => {
  const container = { volumeMounts: [{ name: 'files', mountPath: '/cassandra_data' }] }
  const more = { volumes: [{ name: 'files', emptyDir: {} }] }
  const { risks } = await why(app({ container, more, status: READY }), '')
  t.match(risks, [{ summary: /no persistent volume for its data in \/cassandra_data/ }])
  const risksOf = async (command?: string[]) =>
    (await why(app({ container: { image: 'postgres:17', command }, status: READY }), '')).risks
  t.equal((await risksOf())?.length, 1)
  t.equal(await risksOf(['psql']), undefined)
})

void test('no fix puts a path that a container may not write on an emptyDir', async (t) => {
  for (const log of [
    'Error: open /var/lib/mysql/ibdata1: permission denied',
    "Error: EACCES: permission denied, mkdir '/app/uploads'",
    'Error: open /app/cache/a: permission denied',
  ]) {
    isOnlyEvidence(t, await why(app(), log), 'PermissionDenied')
  }
})

void test("no fix makes a node's files writable", async (t) => {
  const ask = (path: string) => {
    const container = { volumeMounts: [{ name: 'host', mountPath: '/host', readOnly: true }] }
    const more = { volumes: [{ name: 'host', hostPath: { path } }] }
    return why(app({ container, more }), 'Error: open /host/a.lock: read-only file system')
  }
  for (const path of ['/', '/mnt/photos']) isOnlyEvidence(t, await ask(path), 'ReadOnly')
})

void test('no fix gives a pod a Secret that its log asks for', async (t) => {
  const unset = await why([...app(), secret('admin', 'S3_KEY')], 'Error: S3_KEY is not set')
  isOnlyEvidence(t, unset, 'VariableMissing')

  const more = { volumes: [{ name: 'keys', secret: { secretName: 'signing' } }] }
  const objects = [...app({ more }), secret('signing', 'ca.key')]
  const report = await why(objects, 'Error: open /etc/ca.key: no such file or directory')
  isOnlyEvidence(t, report, 'FileNotMounted')
})

void test('no fix gives a pod a ServiceAccount that its log asks for', async (t) => {
  const ask = (namespace: string) => {
    const roleRef = { kind: 'ClusterRole', name: 'mighty' }
    const subjects = [{ kind: 'ServiceAccount', name: 'mighty', namespace }]
    const rules = [{ verbs: ['*'], apiGroups: ['*'], resources: ['*'] }]
    const objects = [
      ...app({ namespace }),
      stored(ClusterRoleBinding, 'mighty', { roleRef, subjects }),
      stored(ClusterRole, 'mighty', { rules }),
    ]
    const user = `system:serviceaccount:${namespace}:default`
    const log = `Error: User "${user}" cannot delete resource "nodes" in API group ""`
    return why(objects, log)
  }
  t.match(await ask('shop'), { summary: /account mighty may/ })
  for (const namespace of ['shop', 'kube-system'])
    isOnlyEvidence(t, await ask(namespace), 'RightMissing')
})

void test('no fix deletes a pod whose init container has lost a child process', async (t) => {
  const status = {
    phase: 'Pending',
    initContainerStatuses: [{ name: 'restore', state: { running: { startedAt: ago(600) } } }],
    containerStatuses: [{ name: 'main', state: { waiting: { reason: 'PodInitializing' } } }],
  }
  const objects = app({ more: { initContainers: [{ name: 'restore', resources: {} }] }, status })
  isOnlyEvidence(t, await why(objects, 'Killed\nwaiting for the server'), 'Crashes')
  const { summary, fix } = await why(objects, 'Killed\nrestored chunk 7')
  t.notMatch(summary, 'has died')
  t.equal(fix, undefined)
})

test('withoutPasswords masks the passwords in the usual forms of connection strings', (t) => {
  for (const text of [
    'postgres://me:PW@db/x',
    'postgres://me@server:PW@db/x',
    'redis://:PW@cache',
    '--dsn=root:PW@tcp(db:3306)/x',
    'host=db password=PW sslmode=off',
    'Server=db; Password=PW;',
    'Server=db;Pwd=PW',
  ]) {
    for (const password of ['se/cret', 'no-way', '$ecret']) {
      t.equal(withoutPasswords(text.replace('PW', () => password)), text.replace('PW', '***'))
    }
  }
  t.equal(withoutPasswords(`postgres://me:${'x'.repeat(2000)}@db`), 'postgres://me:***@db')
  for (const text of [
    'amqp://me:$(PASSWORD)@queue',
    'http://web:8080/users/@me',
    '--from-literal=DB_PASSWORD=VALUE',
    'ALLOW_EMPTY_PASSWORD=yes',
  ]) {
    t.equal(withoutPasswords(text), text)
  }
  t.end()
})

void test('why prints no fix that would show a password', async (t) => {
  const ask = (command: string) => {
    const message = `exec: "${command}": executable file not found in $PATH`
    const state = { terminated: { exitCode: 128, reason: 'StartError', message } }
    const status = { phase: 'Running', containerStatuses: [{ name: 'main', state }] }
    return why(app({ container: { command: [command] }, status }), '')
  }
  t.match(await ask('psql pg://db/shop'), { fixKind: 'runInShell' })
  const { fix, notes } = await ask('psql pg://ann:hunter2@db/shop')
  t.equal(fix, undefined)
  t.match(notes, [/would show a password/])
})
