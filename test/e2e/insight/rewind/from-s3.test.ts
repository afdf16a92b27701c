// `keelson rewind` of objects that only a scheduled backup in S3 still has.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'tap'
import { listBackups, openPlace } from '../../../../src/store/backup/archive/index.ts'
import { ConfigMap, Namespace, Secret } from '../../../../src/kube/api/generated/core.ts'
import { connectTo } from '../../../harness/index.ts'
import { temporaryDir } from '../../../harness/processes.ts'
import { keelson } from '../../../harness/run-keelson.ts'
import { until } from '../../../harness/until.ts'
import { startUp } from '../../../harness/up.ts'
import { startS3Server, WITHOUT_S3 } from '../../backups/s3-server.ts'

const PATIENCE_MS = 120_000
const PLACE = 's3://bucket/cluster'
const at = { namespace: 'shop', name: 'settings' }

void test('rewind restores a namespace from a backup in S3', { skip: WITHOUT_S3 }, async (t) => {
  const { dir, env, s3Endpoint } = await startS3Server(t)
  const passwordFile = join(dir, 'password')
  writeFileSync(passwordFile, 'correct horse\n')
  const backups = [
    `--backup-to=${PLACE}`,
    `--backup-s3-endpoint=${s3Endpoint}`,
    `--backup-password-file=${passwordFile}`,
    '--backup-schedule=3s',
  ]
  const flags = ['--members=1', '--nodes=0', '--no-console']
  const dataDir = temporaryDir(t)
  const first = await startUp(t, dataDir, [...flags, ...backups], { env })
  const ending = new AbortController()
  t.teardown(() => ending.abort())
  const clientOf = async (file: string) =>
    (await connectTo(file, 'test', ending.signal)).world.client
  let client = await clientOf(first.kubeconfig)
  const setValue = async (value: string): Promise<number> => {
    const { metadata } = await client.apply(ConfigMap, { metadata: at, data: { value } }, 'helm')
    return Number(metadata.resourceVersion)
  }
  const value = async () => (await client.get(ConfigMap, at))?.data?.['value']
  await client.create(Namespace, { metadata: { name: at.namespace } })
  await client.create(Secret, { metadata: at, stringData: { password: 'hunter2' } })
  const earlier = await setValue('earlier')
  const saved = await setValue('saved')
  const place = openPlace({ url: PLACE, s3Endpoint, s3Region: '' }, env)
  const isSaved = async () => ((await listBackups(place)).at(-1)?.origin?.revision ?? 0) >= saved
  await until('a backup has the objects', isSaved, PATIENCE_MS)

  // The cluster is lost, and a new one has none of its history.
  await first.program.end('SIGTERM')
  const { kubeconfig } = await startUp(t, temporaryDir(t), flags)
  client = await clientOf(kubeconfig)
  const rewind = (more: readonly string[], ownEnv = env) => {
    const from = [
      `--from-backup=${PLACE}`,
      `--s3-endpoint=${s3Endpoint}`,
      `--password-file=${passwordFile}`,
    ]
    const args = ['rewind', 'namespace/shop', '--yes', `--kubeconfig=${kubeconfig}`, ...from]
    return keelson(t, [...args, ...more], { env: ownEnv })
  }

  const wrongKey = { ...env, AWS_SECRET_ACCESS_KEY: 'wrong' }
  t.match(await rewind([], wrongKey), { code: 1, err: /403/ })
  t.equal(await client.get(Namespace, { name: at.namespace }), undefined, 'nothing is written')

  t.has(await rewind([]), { code: 0 })
  t.equal(await value(), 'saved')
  t.equal((await client.get(Secret, at))?.data?.['password'], btoa('hunter2'))

  t.has(await rewind([`--to=${earlier}`]), { code: 0 })
  t.equal(await value(), 'earlier', '--to selects from the history inside the backup')
})
