import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'tap'
import { listBackups, openPlace } from '../../../src/store/backup/archive/index.ts'
import { ConfigMap } from '../../../src/kube/api/generated/core.ts'
import { connectTo } from '../../harness/control-plane/connection.ts'
import { startUp } from '../../harness/up.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { until } from '../../harness/until.ts'
import { TOOLS_IMAGE } from './images.ts'
import { ask, PodBox } from './pod-box.ts'
import { openBox } from './run-scenarios.ts'
import { clusterFor, needsNodes } from '../../harness/nodes.ts'

void test('real pods run again after keelson up --restore', await needsNodes(), async (t) => {
  const folder = temporaryDir(t)
  const dir = temporaryDir(t)
  const upFlags = [`--backup-to=${folder}`, '--backup-schedule=2s', '--backup-keys']
  const old = await clusterFor(t, { agents: 'keelson', nodes: 2, images: [TOOLS_IMAGE], upFlags })
  const before = await openBox(t, 'shop', old)
  await before.service('server')
  await Promise.all([
    before.server('server', { nodeName: 'node-2' }),
    before.start('client', { nodeName: 'node-1' }),
  ])
  await before.sh('client', 'echo old >/tmp/file')
  const { metadata } = await before.create(ConfigMap, { metadata: { name: 'last' } })
  const place = openPlace({ url: folder, s3Endpoint: '', s3Region: '' }, {})
  await until('the pods are in a backup', async () => {
    const newest = (await listBackups(place)).at(-1)
    return (newest?.origin?.revision ?? 0) >= Number(metadata.resourceVersion)
  })
  cpSync(join(old.dir, 'registry'), join(dir, 'registry'), { recursive: true })
  await old.stop()

  const up = await startUp(t, dir, ['--members=1', `--restore=${folder}`])
  t.same(up.nodes, ['node-1', 'node-2'])
  t.match(up.program.stderr, 'emptyDir volumes start empty')
  const ending = new AbortController()
  t.teardown(() => ending.abort())
  const after = new PodBox(t, 'shop', await connectTo(up.kubeconfig, 'restored', ending.signal))
  const answer = () => after.sh('client', ask('server', 80)).catch(() => '')
  await after.until(
    'one pod reaches the other by name',
    async () => (await answer()) === 'server',
    300,
  )
  t.match(await after.sh('client', 'cat /tmp/file'), 'No such file')
})
