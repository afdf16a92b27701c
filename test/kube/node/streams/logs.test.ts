import { once } from 'node:events'
import { appendFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { connect } from 'node:tls'
import t, { test } from 'tap'
import { ApiCertificateAuthority } from '../../../../src/kube/pki/api-certificate-authority.ts'
import { tailLog } from '../../../../src/kube/node/streams/log-file.ts'
import { temporaryDir } from '../../../harness/processes.ts'
import { until } from '../../../harness/until.ts'
import { NODE_IP, PODS, runOf, startStreams } from './start-streams.ts'

const TIME = '2020-01-01T00:00:00.5Z'
const LOG = `${PODS}/web/log`
const line = (text: string, time = TIME, tag = 'F') => `${time} stdout ${tag} ${text}\n`

const rig = await startStreams(t)
const { node, ask, logPathOf } = rig
const textOf = async (query: string) => (await ask(`${LOG}?${query}`)).text

await test('the tail of a container log is limited by both lines and bytes', async (t) => {
  const path = join(temporaryDir(t), '0.log')
  const lines = Array.from({ length: 9000 }, (_, at) => `${TIME} stdout F line ${at}\n`)
  writeFileSync(path, `${lines.join('')}${TIME} stderr P sp\n${TIME} stderr F lit\n${TIME} std`)
  t.equal(await tailLog(path, { lines: 3, bytes: 100 }), 'line 8999\nsplit\n')
  t.equal(await tailLog(path, { lines: 3, bytes: 4 }), 'lit\n')
  t.equal(await tailLog(path, { lines: 0, bytes: 4 }), '')
  t.match(await tailLog(path, { lines: 5002, bytes: 1e6 }), /^line 4000\n/)
  t.match(await tailLog(path, { lines: 1e6, bytes: 1e6 }), /^line 0\n/)
})

await test('pod log options such as tailLines, sinceTime and timestamps select and format lines', async (t) => {
  node.runs = [runOf(0, 'exited'), runOf(1, 'running'), runOf(2, 'created')]
  writeFileSync(logPathOf('0'), line('first run'))
  const later = '2020-01-01T01:00:02+01:00'
  const lines = [line('old'), 'no entry\n', line('sp', later, 'P'), line('lit', later)]
  writeFileSync(logPathOf('1'), lines.join('') + line('new', new Date().toISOString()))
  t.equal(await textOf(''), 'old\nsplit\nnew\n')
  t.equal(await textOf('previous=true&follow=true'), 'first run\n')
  t.equal(await textOf('tailLines=1'), 'new\n')
  t.equal(await textOf('tailLines=0'), '')
  t.equal(await textOf('limitBytes=5&follow=true'), 'old\ns')
  t.equal(await textOf('sinceTime=2020-01-01T00:00:02Z'), 'split\nnew\n')
  t.equal(await textOf('sinceSeconds=3600'), 'new\n')
  t.same((await textOf('timestamps=1')).split('\n', 2), [
    '2020-01-01T00:00:00.500000000Z old',
    '2020-01-01T01:00:02.000000000+01:00 split',
  ])
  const { messages, closed } = await rig.webSocket(LOG, ['base64.binary.k8s.io'])
  await closed
  t.equal(messages.map((one) => atob(one.toString())).join(''), 'old\nsplit\nnew\n')
})

await test("an invalid or unavailable pod log request fails with Kubernetes' error messages", async (t) => {
  node.runs = []
  const waiting = { name: 'c', state: { waiting: { reason: 'ImagePullBackOff' } } }
  node.pod = await rig.setStatus('web', { containerStatuses: [waiting] })
  await rig.addPod('unknown', {})
  const cases = [
    [LOG, 400, 'container "c" in pod "web" is waiting to start: trying and failing to pull image'],
    [`${LOG}?previous=true`, 400, 'previous terminated container "c" in pod "web" not found'],
    [`${LOG}?tailLines=x`, 400, 'strconv.ParseInt: parsing "x": invalid syntax'],
    [`${LOG}?limitBytes=0`, 422, 'limitBytes: Invalid value: 0: must be greater than 0'],
    [`${LOG}?sinceSeconds=1&sinceTime=${TIME}`, 422, 'at most one of'],
    [`${PODS}/unknown/log`, 404, '( pods/log unknown)'],
  ] as const
  for (const [url, code, message] of cases) {
    t.match(JSON.parse((await ask(url)).text), { code, message }, url)
  }
})

await test('a followed pod log continues across rotations and ends when its container exits', async (t) => {
  node.runs = [runOf(3, 'running')]
  const path = logPathOf('3')
  writeFileSync(path, line('a') + line('b'))
  const answer = await rig.open(`${LOG}?follow=true&tailLines=1`)
  let seen = ''
  answer.on('data', (chunk: Buffer) => (seen += chunk.toString()))
  await until('the tail', () => seen === 'b\n')
  for (const [at, text] of ['c', 'd'].entries()) {
    renameSync(path, `${path}.2020010${at}`)
    writeFileSync(path, '')
    appendFileSync(`${path}.2020010${at}`, line(text))
  }
  appendFileSync(path, line('e') + line('f').slice(0, 10))
  await until('the third file', () => seen.endsWith('e\n'))
  appendFileSync(path, line('f').slice(10))
  node.runs = [runOf(3, 'exited')]
  node.notify(node.pod.metadata.uid)
  await until('the end', () => answer.readableEnded)
  t.equal(seen, 'b\nc\nd\ne\nf\n')
})

await test('the node agent serves only clients that the cluster authenticates and authorizes', async (t) => {
  const url = `${rig.agentUrl}/pods`
  t.match(JSON.parse((await ask(url)).text), { items: [{ metadata: { name: 'web' } }] })
  t.match(await ask(url, await rig.authority.issue({ name: 'eve' })), {
    status: 403,
    text: 'Forbidden (user=eve, verb=get, resource=nodes',
  })
  const other = await ApiCertificateAuthority.open(temporaryDir(t), 'other')
  const stranger = await other.issue({ name: 'eve', groups: ['system:masters'] })
  t.match(await ask(url, stranger), { status: 401 })
  t.match(await ask(url, { cert: '', key: '' }), { status: 401 })
})

await test("the node agent refuses TLS renegotiation, which could change the client's identity", async (t) => {
  const port = Number(new URL(rig.agentUrl).port)
  const socket = connect({ host: '127.0.0.1', port, ca: rig.authority.cert, maxVersion: 'TLSv1.2' })
  t.teardown(() => void socket.destroy())
  await once(socket, 'secureConnect')
  const outcome = new Promise((resolve) => {
    socket.on('error', resolve).renegotiate({}, (error) => resolve(error ?? 'renegotiated'))
  })
  t.match(await outcome, { code: 'ERR_SSL_NO_RENEGOTIATION' })
})

await test("the API server verifies the name and address in a node's serving certificate", async (t) => {
  const healthOf = (name: string) => ask(`/api/v1/nodes/${name}/proxy/healthz`)
  t.match(await healthOf('n1'), { status: 200, text: 'ok' })
  await rig.addNode('n2')
  t.match(await healthOf('n2'), { status: 503, text: 'common name is not allowed' })
  await rig.addNode('n3', '192.0.2.13')
  t.match(await healthOf('n3'), { status: 503, text: 'the egress proxy answered 502' })
  rig.egress.routes.set('192.0.2.13:10250', rig.egress.routes.get(`${NODE_IP}:10250`) ?? 0)
  t.match(await healthOf('n3'), { status: 503, text: 'not valid for 192.0.2.13' })
})
